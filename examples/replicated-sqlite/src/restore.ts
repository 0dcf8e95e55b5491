// Makes the folder of a new cluster's first node from a backup. See the README for its arguments.
import { importSnapshot } from '@quorate/raft-node';
import { parsePeer } from './peer.ts';

const [self = '', backup = '', dir = ''] = process.argv.slice(2);
const { clusterName } = await importSnapshot(backup, { ...parsePeer(self), dir });
console.log(clusterName);
