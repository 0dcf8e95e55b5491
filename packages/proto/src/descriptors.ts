/** The proto files as descriptors, for reflection: which file defines what, and its bytes. */
import { files } from './gen/descriptors.ts';

export interface FileEntry {
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Full names of everything that it defines, methods included. */
  readonly symbols: readonly string[];
  readonly services: readonly string[];
  /** `google.protobuf.FileDescriptorProto` in base64. */
  readonly bytes: string;
}

const byName = new Map(files.map((file) => [file.name, file]));
const bytesByName = new Map(files.map((file) => [file.name, Uint8Array.fromBase64(file.bytes)]));
const bySymbol = new Map(files.flatMap((file) => file.symbols.map((symbol) => [symbol, file.name])));

/** Every service, in the order of the files. */
export const serviceNames: readonly string[] = files.flatMap((file) => file.services);

/** The `FileDescriptorProto` of one file, shared and not to be changed; null when there is no such file. */
export function fileDescriptor(name: string): Uint8Array | null {
  return bytesByName.get(name) ?? null;
}

/** The file that defines a symbol, such as a service or a field; null when none does. */
export function fileContaining(symbol: string): string | null {
  return bySymbol.get(symbol) ?? null;
}

/** The descriptors of a file and of its transitive imports, the file itself first. */
export function fileWithDependencies(name: string): Uint8Array[] {
  const wanted = [name];
  for (const next of wanted) {
    for (const dependency of byName.get(next)?.dependencies ?? []) {
      if (!wanted.includes(dependency)) wanted.push(dependency);
    }
  }
  return wanted.map((one) => fileDescriptor(one)).filter((bytes) => bytes !== null);
}
