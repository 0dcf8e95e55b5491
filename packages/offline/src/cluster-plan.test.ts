import { expect, test } from 'vitest';
import { parseInitialCluster } from './cluster-plan.ts';

test('a repeated name adds a URL, and a comma may end the list', () => {
  expect(parseInitialCluster('a=http://a:1,b=http://b:1,a=http://a:2,')).toEqual([
    { name: 'a', peerUrls: ['http://a:1', 'http://a:2'] },
    { name: 'b', peerUrls: ['http://b:1'] },
  ]);
});

test.each(['', ',', 'a', '=http://a:1', 'a=http://a:1,,b=http://b:1'])('"%s" is refused', (text) => {
  expect(() => parseInitialCluster(text)).toThrow('is not NAME=URL');
});
