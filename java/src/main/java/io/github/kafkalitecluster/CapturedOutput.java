package io.github.kafkalitecluster;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;

/** Collects stdout and stderr during a run of {@link Explore}, so that its story can show the service's errors. */
final class CapturedOutput implements AutoCloseable {
    private static final int MAX_BYTES = 8 << 20;

    private final PrintStream out = System.out;
    private final PrintStream err = System.err;
    private final ByteArrayOutputStream captured = new ByteArrayOutputStream();
    private final boolean isShown;
    private volatile boolean isClosed;

    CapturedOutput(boolean isShown) {
        this.isShown = isShown;
        System.setOut(wrap(out));
        System.setErr(wrap(err));
    }

    String text() {
        return captured.toString();
    }

    @Override
    public void close() {
        isClosed = true;
        System.setOut(out);
        System.setErr(err);
    }

    private PrintStream wrap(PrintStream original) {
        return new PrintStream(new OutputStream() {
            @Override
            public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                if (!isClosed && captured.size() < MAX_BYTES) {
                    captured.write(bytes, offset, length);
                }
                // A logger that starts during the run keeps this stream.
                if (isShown || isClosed) {
                    original.write(bytes, offset, length);
                }
            }
        });
    }
}
