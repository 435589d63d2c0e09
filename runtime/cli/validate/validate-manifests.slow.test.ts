import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { directoryWith } from '../repository.test.kit.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { validateManifests } from './validate-manifests.ts'

const RULES = manifests(
  'Schema /shop/values { schema: { properties: { port: { type: integer } } } }',
  'Namespace /shop { schema: /shop/values }',
)

test('konor validate exits with 2 and cites the line of a value that violates a Schema', async t => {
  const spec = '\n  entriesFrom: [{ import: a.env }]\n  entries:\n    port: http'
  const files = { 'rules.yaml': RULES, 'a.env': 'b=1', 'a.yaml': manifests(`ConfigSet /shop/a ${spec}`) }
  const { code, err } = await runKonor(directoryWith(t, files), ['validate', '-f', '.'])
  t.is(code, 2)
  t.regex(err, /a\.yaml:7 \/spec\/entries\/port: expected an integer.*schema \/shop\/values/)
})

test('validate applies a Schema to the merged values of a group', async t => {
  const validate = (db: string) => {
    const text = manifests(
      'Schema /shop/values { schema: { properties: { db: { required: [host, port], maxProperties: 2 } } } }',
      'Namespace /shop { schema: /shop/values }',
      'ConfigSet /shop/a { entries: { db: { host: a, port: 1 } } }',
      `ConfigSet /shop/b { entries: { db: ${db} } }`,
      'Group shop { sets: [/shop/a, /shop/b], merge: deep, policy: eventual }',
    )
    return validateManifests([directoryWith(t, { 'a.yaml': text })], true)
  }
  await t.notThrowsAsync(validate('{ host: b }'))
  await t.throwsAsync(validate('{ user: b }'), { message: /merged values of group shop .* at most 2/ })
})

test('a Schema does not apply below a Namespace that does not inherit', async t => {
  const own = manifests(
    'Namespace /shop/b { inherit: false }',
    'ConfigSet /shop/b { entries: { port: http } }',
  )
  const root = directoryWith(t, { 'rules.yaml': RULES, 'b.yaml': own })
  t.is((await validateManifests([root], true)).resources.length, 4)
})

test('a missing resource and a plain secret are warnings, and errors with --strict', async t => {
  const text = manifests(
    'ConfigSet /shop { entries: { password: hunter2hunter2 } }',
    'Group shop { sets: [/shop], policy: eventul }',
  )
  const root = directoryWith(t, { 'a.yaml': text })
  const warnings = (await validateManifests([root], false)).warnings.join('\n')
  t.regex(
    warnings,
    /a\.yaml:4 .*password: looks like a secret.*\n.*a\.yaml:9 .*policy\/eventul .*policy\/eventual/,
  )
  t.notRegex(warnings, /hunter2/)
  await t.throwsAsync(validateManifests([root], true), { code: 'KONOR_MANIFEST_INVALID' })
})

test('--strict passes with a warning about a value that only resembles a secret', async t => {
  const root = directoryWith(t, { 'a.yaml': manifests('ConfigSet /shop { entries: { db-pw: tiger } }') })
  t.regex((await validateManifests([root], true)).warnings.join('\n'), /db-pw: looks like a secret/)
})

test('--strict passes with warnings about imported keys that may be correct', async t => {
  const root = directoryWith(t, {
    'a.properties': 'spring.profiles.active=prod\nhosts[0]=a\npages[404]=x\n',
    'a.yaml': manifests('ConfigSet /shop { entriesFrom: [{ import: a.properties }] }'),
  })
  const warnings = (await validateManifests([root], true)).warnings.join('\n')
  t.regex(warnings, /a\.properties: .*imported as separate keys/)
  t.regex(warnings, /a\.properties: .*has no effect through the Spring Boot starter/)
})

test('--strict passes with warnings about modes that do not arrive', async t => {
  const root = directoryWith(t, {
    'conf/backup': 'a',
    'conf/relay': 'a',
    'conf/site': 'a',
    'a.yaml': manifests('ConfigSet /shop { entriesFrom: [{ folder: conf }] }'),
  })
  for (const [name, mode] of Object.entries({ backup: 0o755, relay: 0o640, site: 0o644 }))
    chmodSync(join(root, 'conf', name), mode)
  const [executable = '', secret = '', ...others] = (await validateManifests([root], true)).warnings
  t.regex(executable, /^backup in \S+conf is executable.*--file-mode 0755/)
  t.regex(secret, /^relay in \S+conf is private.*--file-mode 0600/)
  t.deepEqual(others, [])
})

test('--strict fails on a file that a folder skips', async t => {
  const root = directoryWith(t, {
    'conf/site': 'a',
    'conf/site~': 'b',
    'a.yaml': manifests('ConfigSet /shop { entriesFrom: [{ folder: conf }] }'),
  })
  await t.throwsAsync(validateManifests([root], true), { message: /site~/ })
})

test('validate rejects a cycle of policies', async t => {
  const text = manifests('Policy a { uses: constrained, with: { every: 1m, then: a } }')
  await t.throwsAsync(validateManifests([directoryWith(t, { 'a.yaml': text })], false), {
    message: /a\.yaml:4 .*forms a cycle/,
  })
})

test('validate names a cycle of groups across files', async t => {
  const after = (name: string, other: string): string =>
    manifests(`Group ${name} { sets: [/a], policy: eventual, after: { groups: [${other}] } }`)
  const root = directoryWith(t, { 'a.yaml': after('a', 'b'), 'b.yaml': after('b', 'a') })
  await t.throwsAsync(validateManifests([root], false), {
    message: /a\.yaml:4 .*a comes after b, which comes after a/,
  })
})
