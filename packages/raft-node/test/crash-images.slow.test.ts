import { test } from 'vitest';
import { checkCrashImages } from './support/crash-images.ts';
import { seeds } from './support/seeds.ts';

test('a cluster that loses power keeps what it has acknowledged', (context) =>
  checkCrashImages(context, seeds('quick', 4)));
