/**
 * Records a process's file operations, to reconstruct what a power loss at any moment could leave on disk.
 *
 *     const recorder = buildRecorder(); // null without a gcc that knows C23
 *     const env = { ...process.env, ...recorder.environment({ root, logFile }) };
 *     // Spawn the child with `env`. After each acknowledgement, note the size of `logFile`.
 *     const recording = readRecording(logFile, root);
 *     const step = recording.stepAt(notedSize); // acknowledged data must survive from here on
 *     recording.image(anyLaterStep, seed).writeTo(folder);
 *
 * This covers native add-ons such as LMDB, unless they write through a shared mapping. The same library can
 * fail single calls: `environment({ fault: { call: 'fdatasync', code: 'EIO', nth: 3 } })`.
 */
import { constants } from 'node:os';
import { buildNative } from '../process/native.ts';

export interface RecordedFault {
  /** `write` stands for all of write, writev, pwrite and pwritev. */
  readonly call: 'open' | 'write' | 'fsync' | 'fdatasync' | 'ftruncate' | 'rename';
  readonly code: 'EIO' | 'ENOSPC' | 'EROFS';
  /** Which matching call below the root fails, from 1. */
  readonly nth: number;
  /** Restricts the fault to paths with this suffix, which must not contain spaces. */
  readonly pathEnd?: string;
}

export interface Recorder {
  /**
   * Variables for the process to be recorded. `root` must be absolute; without `logFile` only faults happen.
   */
  environment(options: {
    readonly root: string;
    readonly logFile?: string;
    readonly fault?: RecordedFault;
  }): Record<string, string>;
}

/**
 * Compiles the recorder once per machine and source; null when that is not possible here (not Linux, no C
 * compiler).
 */
export function buildRecorder(): Recorder | null {
  const library = buildNative('recorder', ['-shared', '-fPIC', '-ldl', '-lpthread']);
  if (library === null) return null;
  return {
    environment({ root, logFile, fault }) {
      const variables: Record<string, string> = {
        LD_PRELOAD: library,
        QUORATE_RECORD_ROOT: root,
        // The recorder cannot intercept io_uring.
        UV_USE_IO_URING: '0',
      };
      if (logFile !== undefined) variables.QUORATE_RECORD_LOG = logFile;
      if (fault !== undefined) {
        const number = constants.errno[fault.code as keyof typeof constants.errno] ?? 30;
        variables.QUORATE_FAULT = [fault.call, number, fault.nth, fault.pathEnd ?? ''].join(':');
      }
      return variables;
    },
  };
}
