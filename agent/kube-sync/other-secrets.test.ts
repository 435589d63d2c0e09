import test from 'ava'
import { deployment } from './bound-cluster.test.kit.ts'
import { type Editions, trackOtherSecrets, withoutEndedUpgrade } from './other-secrets.ts'

const settled: Editions = { configMap: '1', templates: '', secrets: [['secrets', '1']] }
const rotated: Editions = { ...settled, secrets: [['secrets', '2']] }
const upgradeAt = (present: Editions) =>
  trackOtherSecrets({ settled }, present, [deployment('web')], { isEdited: true, isQuiet: false }).upgrade

test('a Secret is part of an upgrade only if it changes with the edit or with a held template', t => {
  t.is(upgradeAt(rotated), undefined)
  t.is(upgradeAt({ ...settled, configMap: '2' }), undefined)
  t.like(upgradeAt({ ...rotated, configMap: '2' }), { secrets: ['secrets'], workloads: ['Deployment/web'] })
  t.like(upgradeAt({ ...rotated, templates: 'corrected' }), { secrets: ['secrets'] })
})

test('a committed upgrade does not cost the next one its rollback', t => {
  const others = { settled, upgrade: upgradeAt({ ...rotated, configMap: '2' }) }
  const pendingAt = (edition: string) => ({
    record: { edition, digests: [] },
    isPending: true,
    rolledBack: [],
  })
  t.deepEqual(withoutEndedUpgrade(others, pendingAt('1')), others)
  t.deepEqual(withoutEndedUpgrade(others, pendingAt('2')), { settled })
})
