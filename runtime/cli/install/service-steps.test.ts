import test from 'ava'
import { describeStep, type Step } from './machine.ts'
import {
  type Installed,
  installSteps,
  PATHS,
  rollbackSteps,
  uninstallSteps,
  type DesiredInstall,
} from './service-steps.ts'
import { shippedUnit } from './single-file.ts'

const BARE: Installed = {
  unit: undefined,
  dropIn: undefined,
  token: undefined,
  hasPackagedUnit: false,
  hasUser: false,
  isEnabled: false,
  isActive: false,
}
const WANTED: DesiredInstall = {
  shippedUnit: shippedUnit(),
  program: [PATHS.program],
  copyFrom: undefined,
  version: '1.0.0',
  token: 'the-secret\n',
  flags: ['--name=n7', '--socket-group=www-data'],
}

/** Returns the machine's state after these steps. */
function after(before: Installed, steps: readonly Step[]): Installed {
  const text = (file: 'unit' | 'dropIn' | 'token'): string | undefined => {
    const last = steps.findLast(step => step.do !== 'run' && step.path === PATHS[file])
    if (last === undefined) return before[file]
    return last.do === 'write' ? last.text : undefined
  }
  const isOn = !steps.some(step => describeStep(step).includes('disable'))
  const files = { unit: text('unit'), dropIn: text('dropIn'), token: text('token') }
  return { ...before, ...files, hasUser: true, isEnabled: isOn, isActive: isOn }
}

const INSTALLED = after(BARE, installSteps(WANTED, BARE))

test('the token appears in one secret file and in no unit, command line or description', t => {
  const steps = installSteps(WANTED, BARE)
  t.deepEqual(
    steps.filter(step => JSON.stringify(step).includes('the-secret')),
    [{ do: 'write', path: PATHS.token, text: 'the-secret\n', isSecret: true }],
  )
  t.false(steps.map(describeStep).join('').includes('the-secret'))
})

test('the installed unit is the one in the documentation', t => {
  t.true(INSTALLED.unit?.endsWith(shippedUnit()))
  for (const path of [PATHS.data, PATHS.socket, PATHS.token]) t.true(INSTALLED.dropIn?.includes(path), path)
})

test('a second install does nothing, even without the token and flags', t => {
  t.deepEqual(installSteps(WANTED, INSTALLED), [])
  t.deepEqual(installSteps({ ...WANTED, token: undefined, flags: [] }, INSTALLED), [])
})

test('an install after an upgrade restarts the agent with its previous flags', t => {
  const steps = installSteps({ ...WANTED, version: '1.1.0', flags: [] }, INSTALLED)
  t.regex(steps.map(describeStep).join('\n'), /restart konor-agent$/)
  t.regex(after(INSTALLED, steps).dropIn ?? '', /--name=n7 .*\nSupplementaryGroups=www-data\n$/)
})

test("a flag reaches the agent unchanged despite systemd's substitutions", t => {
  const { dropIn } = after(BARE, installSteps({ ...WANTED, flags: ['--label=a=5% "$b"\nUser=root'] }, BARE))
  t.true(dropIn?.endsWith(String.raw`  "--label=a=5%% \"$$b\"\nUser=root"` + '\n'))
})

test('a unit from a package or a user is neither overwritten nor removed', t => {
  for (const before of [
    { ...BARE, hasPackagedUnit: true },
    { ...BARE, unit: '[Unit]\n' },
  ]) {
    const installed = after(before, installSteps(WANTED, before))
    t.is(installed.unit, before.unit)
    t.is(after(installed, uninstallSteps(installed, true)).unit, before.unit)
  }
})

test('a failed install restores a running agent and disables a new one', t => {
  const failed = after(
    INSTALLED,
    installSteps({ ...WANTED, token: 'other\n', flags: ['--name=x'] }, INSTALLED),
  )
  t.deepEqual(after(failed, rollbackSteps(INSTALLED)), INSTALLED)
  t.like(after(INSTALLED, rollbackSteps(BARE)), { token: undefined, isEnabled: false })
})

test('uninstall removes everything except the user, and removes the data only on request', t => {
  const removed = after(INSTALLED, uninstallSteps(INSTALLED, false))
  t.deepEqual(removed, { ...BARE, hasUser: true })
  t.deepEqual(uninstallSteps(removed, false), [])
  t.false(JSON.stringify(uninstallSteps(INSTALLED, false)).includes(PATHS.data))
  t.true(JSON.stringify(uninstallSteps(INSTALLED, true)).includes(PATHS.data))
})

test("the service joins the Unix groups that own group sockets and gets the sockets' folders", t => {
  const flags = [
    '--group-socket=bank=/run/konor/bank/konor.sock',
    '--group-socket=shop=/run/konor/shop.sock',
    '--group-socket-owner=bank=bank-apps',
    '--group-socket-owner=shop=shop-apps',
  ]
  const { dropIn = '' } = after(BARE, installSteps({ ...WANTED, flags }, BARE))
  t.deepEqual(dropIn.split('\n').slice(-5), [
    `  ${flags.join(' ')}`,
    'SupplementaryGroups=bank-apps',
    'SupplementaryGroups=shop-apps',
    'RuntimeDirectory=konor/bank',
    '',
  ])
})
