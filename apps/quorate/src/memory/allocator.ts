/**
 * Makes glibc's malloc return freed memory to the system; see mallopt(3) and malloc_trim(3).
 *
 * Buffers, LMDB's dirty pages and V8's compilers all use malloc. Left alone, it raises its thresholds to the
 * largest block ever freed, and each thread's arena then stays at its peak size.
 */
import { createRequire } from 'node:module';

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

export interface Allocator {
  /** Sets how much free memory an arena may keep at its end. Larger blocks are mapped individually. */
  retain(bytes: number): void;
  /** Returns the free pages inside all arenas. */
  trim(): void;
}

/** @returns null with another C library, or without the optional package that makes the calls */
export function glibcAllocator(): Allocator | null {
  if (process.platform !== 'linux') return null;
  try {
    const libc = (createRequire(import.meta.url)('koffi') as typeof import('koffi')).load(null);
    const mallopt = libc.func('int mallopt(int parameter, int value)');
    const mallocTrim = libc.func('int malloc_trim(size_t pad)');
    return {
      retain(bytes) {
        mallopt(M_TRIM_THRESHOLD, bytes);
        mallopt(M_MMAP_THRESHOLD, bytes);
      },
      trim: () => void mallocTrim(0),
    };
  } catch {
    return null;
  }
}
