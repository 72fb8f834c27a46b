/** Text is collected up to this length before it is written. */
const chunkLength = 1024 * 1024;

/** Writes a file on the user's disk piece by piece. */
export interface FileWriter {
  write(text: string): Promise<void>;
  /** Completes the file. */
  close(): Promise<void>;
  /** Discards the file. */
  abort(): Promise<void>;
}

interface FilePicker {
  showSaveFilePicker?(options: { suggestedName: string }): Promise<{
    createWritable(): Promise<
      WritableStream<string> & { write(text: string): Promise<void>; close(): Promise<void>; abort(): Promise<void> }
    >;
  }>;
}

/**
 * Lets the user choose where to save a file. Some browsers cannot write directly to a chosen file. In those browsers, the text is collected
 * outside the page's memory, and saved when it is complete.
 * @throws AbortError if the user closes the browser's dialog
 */
export async function openFile(name: string): Promise<FileWriter> {
  const file = await (window as FilePicker).showSaveFilePicker?.({ suggestedName: name });
  const target = file === undefined ? new DownloadWriter(name) : await file.createWritable();
  return new BufferedWriter(target);
}

class BufferedWriter implements FileWriter {
  readonly #target: FileWriter;
  #text = '';

  constructor(target: FileWriter) {
    this.#target = target;
  }

  async write(text: string): Promise<void> {
    this.#text += text;
    if (this.#text.length >= chunkLength) await this.#flush();
  }

  async close(): Promise<void> {
    await this.#flush();
    await this.#target.close();
  }

  abort(): Promise<void> {
    return this.#target.abort();
  }

  async #flush(): Promise<void> {
    const text = this.#text;
    this.#text = '';
    if (text !== '') await this.#target.write(text);
  }
}

/** Collects the output in blobs, and then downloads them as one file. Browsers move large blobs to the disk. */
class DownloadWriter implements FileWriter {
  readonly #name: string;
  #parts: Blob[] = [];

  constructor(name: string) {
    this.#name = name;
  }

  async write(text: string): Promise<void> {
    this.#parts.push(new Blob([text]));
  }

  async close(): Promise<void> {
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob(this.#parts));
    link.download = this.#name;
    link.click();
    // Revoke the URL only later, because the browser reads the file some time after the click.
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  }

  async abort(): Promise<void> {
    this.#parts = [];
  }
}
