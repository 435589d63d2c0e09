import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { startSshd } from '../../../simulations/kit/git-host.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { failureOf, runnerOf } from '../conformance.test.kit.ts'
import { ansibleEngine } from './ansible.ts'
import { ANSIBLE_MODULE } from './module.test.kit.ts'

const [ansible, sshd] = [needSystemProgram('ansible-playbook'), needSystemProgram('sshd')]
const missing = ansible.missing ?? sshd.missing
const withSsh = missing === undefined ? test.serial : testWithout(missing)

for (const route of ['a bastion', 'a direct connection'])
  withSsh(`two playbooks on one host over ${route} both finish, and leave no connection`, async t => {
    t.timeout(300_000)
    const { host, config } = await startSshd(t, sshd.path ?? '')
    const folder = tempDir(t)
    const jump = route === 'a bastion' ? `-J localhost:${host.port}` : ''
    const inventory = `web ansible_host=127.0.0.1 ansible_port=${host.port} ansible_ssh_common_args="-F ${config} ${jump}" ansible_ssh_args="-o ControlMaster=auto -o ControlPersist=1h"\n`
    const applies = []
    for (const name of ['first', 'second']) {
      const file = join(folder, name)
      const raw = `echo {{ lookup('env', 'ANSIBLE_SSH_CONTROL_PATH_DIR') }} >${file}.sockets; touch ${file}; while [ -e ${file} ]; do sleep 0.2; done`
      const { plan, apply } = runnerOf(t, ANSIBLE_MODULE, ansibleEngine(ansible.path ?? ''), {
        'db/inventory': inventory,
        'db/apply.yml': JSON.stringify([{ hosts: 'web', gather_facts: false, tasks: [{ raw }] }]),
      })
      t.is(failureOf(await plan()), 'it is planned')
      applies.push({ file, ended: apply() })
      await pollUntil(`the ${name} playbook runs`, () => existsSync(file), { timeoutMs: 120_000 })
    }
    for (const { file, ended } of applies) {
      const sockets = readFileSync(`${file}.sockets`, 'utf8').trim()
      t.true(existsSync(sockets))
      rmSync(file)
      t.is(failureOf(await ended), 'it is done')
      t.false(existsSync(sockets))
    }
    await pollUntil('all connections are closed', () => host.openCount() === 0)
  })
