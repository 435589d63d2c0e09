import test from 'ava'
import { missingOf } from './key-rotation.ts'

test('packets take precedence over link acknowledgements, and a silent node is missing', t => {
  const missing = missingOf([
    { node: 'packets', gossip: true, link: false },
    { node: 'word', gossip: undefined, link: true },
    { node: 'silent', gossip: undefined, link: false },
    { node: 'contradicts', gossip: false, link: true },
  ])
  t.deepEqual(missing, ['contradicts', 'silent'])
})
