/** Returns the bytes of each Integer, Long, Double or UUID that the console and `consume` show as this text. */
export function binaryFormsOf(text: string): Buffer[] {
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text)) return [Buffer.from(text.replaceAll('-', ''), 'hex')];
  const forms: Buffer[] = [];
  if (/^(0|-?[1-9]\d{0,18})$/.test(text))
    for (const bits of [32, 64])
      if (BigInt.asIntN(bits, BigInt(text)) === BigInt(text))
        forms.push(
          Buffer.from(
            BigInt.asUintN(bits, BigInt(text))
              .toString(16)
              .padStart(bits / 4, '0'),
            'hex',
          ),
        );
  if (String(Number(text)) === text) {
    forms.push(Buffer.alloc(8));
    forms.at(-1)!.writeDoubleBE(Number(text));
  }
  return forms;
}
