/** PEM (RFC 7468). */

/**
 * The DER contents of the blocks with this label. Other blocks, text between blocks, and blocks that are
 * commented out are skipped.
 * @throws Error when a block does not end, as in a file that is still being written
 */
export function decodePem(file: Buffer, label: string): Buffer[] {
  // Only indentation, a byte order mark or the end of another block may come before it on its line.
  const begin = new RegExp(`(?:^(?:\\xef\\xbb\\xbf)?[ \\t]*|(?<=-----))-----BEGIN ${label}-----`, 'm');
  const blocks = file.toString('latin1').split(begin).slice(1);
  return blocks.map((block) => {
    const end = block.indexOf(`-----END ${label}-----`);
    if (end < 0) throw new Error(`a ${label} block is truncated`);
    return Buffer.from(block.slice(0, end), 'base64');
  });
}

/** The error for a file that has no block of the kind that is wanted. It says what the file has instead. */
export function notFoundIn(file: Buffer, wanted: string): Error {
  const text = file.toString('latin1');
  const label = /^\W*-----BEGIN ([A-Z0-9 ]{1,40})-----/m.exec(text)?.[1];
  let reason =
    'the file has no line "-----BEGIN ...": it must be PEM in UTF-8, and not base64-encoded as in a Kubernetes Secret';
  if (text.trim() === '') reason = 'the file is empty';
  else if (label !== undefined) reason = `the file begins with a block labelled ${label}`;
  return new Error(`no PEM ${wanted} found: ${reason}`);
}

export function encodePem(der: Buffer, label: string): string {
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}
