/** `Registers` with a version, a digest and frozen snapshots, and with faults that a test can switch on. */
import { decodeRows, encodeRows, frozen } from '@quorate/raft-node';
import { Registers } from './registers.ts';

export class OperatedRegisters extends Registers {
  version: number;
  /** The first command of each version. Nodes that disagreed on it would have different digests. */
  upgrades: { index: number; version: number }[] = [];
  /** Awaited before each command. */
  delay: (() => Promise<void>) | null = null;
  failsSnapshots = false;

  constructor(version = 1) {
    super();
    this.version = version;
  }

  override apply(command, position) {
    const last = this.upgrades.at(-1)?.version ?? -1;
    if (position.version < last || position.version > this.version) {
      throw new Error(`a machine of version ${this.version} got ${position.version} after ${last}`);
    }
    if (position.version > last) this.upgrades = [...this.upgrades, position];
    const apply = () => super.apply(command, position);
    return this.delay === null ? apply() : this.delay().then(apply);
  }

  override snapshot() {
    if (this.failsSnapshots) throw new Error('no room');
    return frozen(encodeRows([this.upgrades, ...Object.entries(this.values)]));
  }

  override async restore(content, { index }) {
    const [upgrades, ...rows] = await Array.fromAsync(decodeRows(content));
    Object.assign(this, { upgrades, values: Object.fromEntries(rows), index, restores: this.restores + 1 });
  }

  digest() {
    return JSON.stringify([this.upgrades, this.values]);
  }
}
