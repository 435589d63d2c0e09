import test from 'ava'
import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { hostOf, isSealedAddress, openAddress } from '../../lib/sealing/sealed-address.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { sealWebhooks } from './seal-entries.ts'

const seals = new Seals(derivedRing(new Uint8Array(32)))
const PLAIN = 'https://hooks.example/of-theirs'

test('the displayed host of a legacy plaintext URL can be reapplied', t => {
  const [now] = sealWebhooks(seals, [{ url: PLAIN }], [{ url: hostOf(PLAIN), as: 'slack' }])
  t.is(now?.as, 'slack')
  t.true(isSealedAddress(now?.url ?? ''))
  t.is(openAddress(seals, now?.url ?? ''), PLAIN)
})

test('a displayed host never resolves to a different URL', t => {
  const shown = [{ url: hostOf(PLAIN) }]
  const invalid = (message: RegExp) => ({ code: 'KONOR_ENGINE_INVALID', message })
  const sealed = sealWebhooks(seals, [], [{ url: PLAIN }])
  for (const before of [[], [{ url: 'https://other.example/of-theirs' }], sealed])
    t.throws(() => sealWebhooks(seals, before, shown), invalid(/specify the full URL$/))
  const two = [{ url: PLAIN }, { url: `${PLAIN}/too` }]
  t.throws(() => sealWebhooks(seals, two, shown), invalid(/konor seal renew/))
})
