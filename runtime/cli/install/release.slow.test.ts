// Tests the scripts of the release workflow with small artifacts, against registries on loopback.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'

const VERSION = (JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }).version
const SECRET = 'test-only-secret'
const BCRYPT_OF_SECRET = '$2b$04$w.aVWeAy69vanODFiv0OnuoK7.S7D0LanlyFF3QtlHkfW3YRMdMkK'
const NO_SECRETS = {
  NPM_TOKEN: '',
  NPM_ID_TOKEN: '',
  NPM_TRUSTED_PUBLISHING: '',
  ACTIONS_ID_TOKEN_REQUEST_URL: '',
  PYPI_TOKEN: '',
  OCI_PASSWORD: '',
}

function testWithAll(...programs: readonly string[]) {
  const missing = ['dpkg', ...programs].filter(name => findProgram(name) === undefined)
  return missing.length === 0 ? test : testWithout(`This release test needs ${missing.join(', ')}.`)
}

async function run(t: ExecutionContext, [file = '', ...args]: readonly string[], env = {}, cwd = '.') {
  const child = new ChildProgram(t, file, args, { cwd, env: { ...NO_SECRETS, ...env } })
  child.endInput()
  const { code } = await child.exited
  t.false((child.stdout + child.stderr).includes(SECRET), 'the output has no secret')
  return { code, out: child.stdout, err: child.stderr }
}

const shell = (cwd: string, line: string): string =>
  execFileSync('sh', ['-ec', line], { cwd, encoding: 'utf8' })
const seal = (folder: string): string => shell(folder, 'sha256sum * >SHA256SUMS')

/** Writes the files into a new folder, and returns it. */
function folderWith(t: ExecutionContext, files: Readonly<Record<string, string>>): string {
  const folder = tempDir(t)
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content)
  }
  return folder
}

/** Returns a folder like that of `npm run package`. Its images have one small file. */
async function buildFor(t: ExecutionContext, arch: string, release = VERSION): Promise<string> {
  const { layerOf, writeImage } = await import(resolve('.ci/package/images.mjs'))
  const out = folderWith(t, { 'konor-licenses.txt': arch, [`konor-linux-${arch}`]: arch })
  const work = folderWith(t, { 'layer/arch': arch })
  const layer = await layerOf({ root: join(work, 'layer'), entries: ['arch'] }, 0)
  for (const name of ['konorkestra', 'konorkestra-agent'])
    await writeImage({ work, out, release, version: release }, { name, verb: 'up' }, [layer], arch)
  cpSync('docs/install/helm/konorkestra', join(work, 'konorkestra'), { recursive: true })
  shell(work, `tar -czf ${out}/konorkestra-chart-${release}.tgz konorkestra`)
  seal(out)
  return out
}

async function joinBuilds(t: ExecutionContext, ...builds: readonly string[]) {
  const dist = join(tempDir(t), 'dist')
  return { dist, ...(await run(t, [process.execPath, '.ci/package/join-builds.mjs', dist, ...builds])) }
}

/** Returns the URL of a server on loopback. */
async function serve(
  t: ExecutionContext,
  answer: (request: IncomingMessage, body: string) => [number, object],
) {
  const server = createServer((request, response) => {
    void text(request).then(body => {
      const [status, json] = answer(request, body)
      return response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(json))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}

testWithAll()('a build is refused unless it is the release of the tag', async t => {
  const attempt = async (version: string, tag: string) => {
    const files = {
      'package.json': '{"name":"x","version":"1.2.3"}',
      'package-lock.json': '{"packages":{}}',
      'build/version.json': JSON.stringify({ version }),
    }
    const cwd = folderWith(t, files)
    const child = new ChildProgram(
      t,
      process.execPath,
      [resolve('.ci/package/main.mjs'), 'npm', '--tag', tag],
      { cwd },
    )
    return [(await child.exited).code, child.stderr.split('. ')[0], existsSync(join(cwd, 'dist'))]
  }
  t.deepEqual(await attempt('1.2.3', 'v1.2.4'), [
    1,
    'This build is version 1.2.3, not the release v1.2.4',
    false,
  ])
  t.deepEqual(await attempt('1.2.3+abc', 'v1.2.3'), [
    1,
    'This build is version 1.2.3+abc, not the release v1.2.3',
    false,
  ])
  t.deepEqual(await attempt('1.2.3', 'v1.2.3'), [0, '', true])
})

testWithAll()('the npm package is refused unless its dependencies are locked and portable', async t => {
  const pack = (locked: object) => {
    const cwd = folderWith(t, {
      'package.json': '{"name":"x","version":"1.2.3"}',
      'package-lock.json': JSON.stringify({ packages: { 'node_modules/a/node_modules/b': locked } }),
      'node_modules/a/node_modules/b/package.json': '{"version":"1.1.0"}',
      'build/version.json': '{"version":"1.2.3"}',
    })
    return run(t, [process.execPath, resolve('.ci/package/main.mjs'), 'npm'], {}, cwd)
  }
  t.like(await pack({ version: '1.1.0' }), { code: 0 })
  t.regex((await pack({ version: '1.0.0' })).err, /\/b is 1\.1\.0, but the lock file has 1\.0\.0/)
  t.regex((await pack({ version: '1.1.0', os: ['linux'] })).err, /\/b is only for some platforms/)
})

testWithAll('go')('the SBOM has what is shipped, and no development tool', async t => {
  const dist = join(tempDir(t), 'dist')
  t.like(await run(t, [process.execPath, '.ci/package/main.mjs', 'sbom', '--out', dist]), {
    code: 0,
    err: '',
  })
  const { components } = JSON.parse(shell(dist, 'cat *.cdx.json')) as {
    components: { name: string; version?: string }[]
  }
  const names = new Set(
    components.flatMap(({ name, version }) => (/^v?\d/.test(version ?? '') ? [name] : [])),
  )
  const npm = [
    'fastify',
    'sodium-native',
    '@appthreat/sqlite3',
    'preact',
    '@codemirror/view',
    'elkjs',
    'cbor-x',
  ]
  const others = ['node', 'libc6', 'libstdc++6', 'stdlib', 'github.com/hashicorp/terraform-plugin-go']
  t.deepEqual(
    [...npm, ...others].filter(name => !names.has(name)),
    [],
  )
  t.deepEqual(
    ['ava', 'typescript', 'express'].filter(name => names.has(name)),
    [],
  )
  t.is(components.filter(({ name }) => !names.has(name)).length, 0, 'every component has a version')
})

testWithAll()('a release has each file once, and refuses a changed build or another version', async t => {
  const [amd64, arm64] = [await buildFor(t, 'amd64'), await buildFor(t, 'arm64')]
  const { dist, code } = await joinBuilds(t, amd64, arm64)
  t.is(code, 0)
  t.is(shell(dist, 'cat konor-licenses.txt konor-linux-arm64'), 'amd64arm64')
  t.is(shell(dist, 'sha256sum --check SHA256SUMS | wc -l'), shell(dist, 'ls | grep -cv SHA256SUMS'))

  t.regex(
    (await joinBuilds(t, amd64, await buildFor(t, 'arm64', '0.0.1'))).err,
    /has no image konorkestra of version/,
  )
  appendFileSync(join(arm64, 'konor-linux-arm64'), 'x')
  const changed = await joinBuilds(t, amd64, arm64)
  t.regex(changed.err, /konor-linux-arm64: FAILED[^]*is not a complete, unchanged result/)
  t.deepEqual([changed.code, existsSync(changed.dist)], [1, false])
})

testWithAll(
  'docker-registry',
  'helm',
  'openssl',
  'skopeo',
)('a registry gets the chart, and each image as the attested index', async t => {
  const { dist } = await joinBuilds(t, await buildFor(t, 'amd64'), await buildFor(t, 'arm64'))
  const config = {
    version: '0.1',
    storage: { inmemory: {} },
    auth: { htpasswd: { realm: 'test', path: 'users' } },
    http: { addr: '127.0.0.1:0', tls: { certificate: 'cert.pem', key: 'key.pem' } },
  }
  const cwd = folderWith(t, { users: `robot:${BCRYPT_OF_SECRET}\n`, 'config.yml': JSON.stringify(config) })
  const subject = '-subj /CN=test -addext subjectAltName=IP:127.0.0.1'
  shell(cwd, `openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem ${subject} 2>&1`)
  const registry = new ChildProgram(t, 'docker-registry', ['serve', 'config.yml'], { cwd })
  const repository = `${(await registry.waitForOutput(/listening on (127[\d.:]+)/))[1]}/team`
  const env = {
    HOME: cwd,
    SSL_CERT_FILE: join(cwd, 'cert.pem'),
    OCI_REPOSITORY: repository,
    OCI_USERNAME: 'robot',
  }
  const publish = (more: object) => run(t, ['.ci/publish', 'oci', dist], { ...env, ...more })
  const fetchTop = async (name: string) =>
    (
      await run(
        t,
        ['skopeo', 'inspect', '--raw', `--creds=robot:${SECRET}`, `docker://${repository}/${name}`],
        env,
      )
    ).out

  t.like(await publish({}), { code: 0, out: 'OCI_PASSWORD is not set, so nothing is published to oci.\n' })
  t.regex((await publish({ OCI_PASSWORD: SECRET, OCI_USERNAME: '' })).err, /also set OCI_USERNAME/)
  t.not((await publish({ OCI_PASSWORD: 'wrong' })).code, 0)
  const { code, err } = await publish({ OCI_PASSWORD: SECRET })
  t.is(code, 0, err)
  for (const name of ['konorkestra', 'konorkestra-agent']) {
    const index = await fetchTop(`${name}:${VERSION}`)
    const platforms = ['amd64', 'arm64'].map(architecture => ({ platform: { architecture, os: 'linux' } }))
    t.like(JSON.parse(index), { manifests: platforms })
    writeFileSync(join(cwd, name), index)
  }
  t.is(shell(cwd, `sha256sum --check ${dist}/IMAGE-DIGESTS`), 'konorkestra: OK\nkonorkestra-agent: OK\n')
  t.regex(await fetchTop(`charts/konorkestra:${VERSION}`), /helm\.chart/)
})

testWithAll('openssl')(
  'npm gets both packages only with a token, and a second run continues the first',
  async t => {
    const dist = tempDir(t)
    for (const name of ['konorkestra', 'konorkestra-sdk']) {
      const source = folderWith(t, { 'package/package.json': JSON.stringify({ name, version: VERSION }) })
      shell(source, `tar -czf ${dist}/${name}-${VERSION}.tgz package`)
    }
    seal(dist)
    const stored = new Map<string, object>()
    const uploads: string[] = []
    const url = await serve(t, ({ method, url: path = '', headers }, body) => {
      if (method === 'GET') return [stored.has(path) ? 200 : 404, stored.get(path) ?? {}]
      uploads.push(`${path} ${headers.authorization}`)
      if (uploads.length === 2) return [403, {}]
      stored.set(path, JSON.parse(body) as object)
      return [200, {}]
    })
    const env = { HOME: tempDir(t), npm_config_registry: url, npm_config_update_notifier: 'false' }
    const publish = async (token: string) =>
      (await run(t, ['.ci/publish', 'npm', dist], { ...env, NPM_TOKEN: token })).code
    t.deepEqual([await publish(''), uploads.length], [0, 0])
    t.deepEqual([await publish(SECRET), await publish(SECRET)], [1, 0])
    t.deepEqual(
      uploads,
      ['/konorkestra-sdk', '/konorkestra', '/konorkestra'].map(path => `${path} Bearer ${SECRET}`),
    )
  },
)

const hasTrustedPublishing = shell('.', 'npm --version').localeCompare('11.5.1', 'en', { numeric: true }) >= 0
const testWithNpm11 = hasTrustedPublishing
  ? testWithAll('openssl')
  : testWithout('Trusted publishing needs npm 11.5.1 or later.')

testWithNpm11('npm gets both packages of a private repository with the identity of the job', async t => {
  const source = folderWith(t, {
    'package.json': JSON.stringify({ name: 'konorkestra', version: VERSION }),
    'package-lock.json': '{"packages":{}}',
    'build/version.json': JSON.stringify({ version: VERSION }),
    'agent/sdk/package.json': JSON.stringify({ name: 'konorkestra-sdk', version: VERSION }),
    '.ci/gather-sdk.mjs': '',
  })
  const repository = 'https://git.example.org/team/konorkestra'
  const build = [resolve('.ci/package/main.mjs'), 'npm', 'node-sdk', '--repository', repository]
  t.like(await run(t, [process.execPath, ...build], {}, source), { code: 0, err: '' })

  const claims = Buffer.from('{"repository_visibility":"private"}').toString('base64url')
  const identity = `e30.${claims}.${SECRET}`
  const trusting = new Set<string>()
  const uploads: unknown[] = []
  const url = await serve(t, ({ method, url: path = '', headers: { authorization } }, body) => {
    const name = path.split('/').at(-1) ?? ''
    if (path.startsWith('/identity?'))
      return authorization === `Bearer job-${SECRET}` ? [200, { value: identity }] : [401, {}]
    if (path.startsWith('/-/npm/v1/oidc/token/exchange/package/'))
      return authorization === `Bearer ${identity}` && trusting.has(name)
        ? [201, { token: `${name}-${SECRET}` }]
        : [404, {}]
    if (method === 'GET') return [404, {}]
    const { versions } = JSON.parse(body) as { versions: Record<string, { repository?: { url: string } }> }
    uploads.push([name, authorization, versions[VERSION]?.repository?.url])
    return [200, {}]
  })
  const env = {
    HOME: tempDir(t),
    npm_config_registry: url,
    npm_config_update_notifier: 'false',
    GITHUB_ACTIONS: 'true',
    ACTIONS_ID_TOKEN_REQUEST_URL: `${url}identity`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: `job-${SECRET}`,
    NPM_TRUSTED_PUBLISHING: 'true',
  }
  const publish = (more = {}) => run(t, ['.ci/publish', 'npm', join(source, 'dist')], { ...env, ...more })
  const refusal = async (more = {}) => {
    const { code, err } = await publish(more)
    t.is(code, 1)
    return err
  }
  const oldNpm = folderWith(t, { npm: '#!/bin/sh\necho 11.4.2\n' })
  chmodSync(join(oldNpm, 'npm'), 0o755)

  t.like(await publish({ NPM_TRUSTED_PUBLISHING: '' }), { code: 0 })
  t.regex(await refusal({ NPM_TRUSTED_PUBLISHING: 'yes' }), /must be true or false/)
  t.regex(await refusal({ PATH: `${oldNpm}:${process.env['PATH']}` }), /needs npm 11\.5\.1 or later/)
  t.regex(await refusal({ ACTIONS_ID_TOKEN_REQUEST_URL: '' }), /id-token: write/)
  t.regex(await refusal(), /konorkestra-sdk must already exist in the registry, and trust this workflow/)
  t.deepEqual(uploads, [])

  const upload = (name: string, token: string) => [name, `Bearer ${token}`, `git+${repository}.git`]
  const sdk = upload('konorkestra-sdk', `konorkestra-sdk-${SECRET}`)
  trusting.add('konorkestra-sdk')
  t.like(await publish({ NPM_TOKEN: SECRET }), { code: 0 })
  t.deepEqual(uploads.splice(0), [sdk, upload('konorkestra', SECRET)])
  trusting.add('konorkestra')
  t.like(await publish(), { code: 0 })
  t.deepEqual(uploads, [sdk, upload('konorkestra', `konorkestra-${SECRET}`)])
})

testWithAll('twine', 'zip')(
  'PyPI gets the wheel and the sdist only with a token, and no changed file',
  async t => {
    const name = `konorkestra-${VERSION}`
    const metadata = `Metadata-Version: 2.1\nName: konorkestra\nVersion: ${VERSION}\n`
    const source = folderWith(t, { [`${name}/PKG-INFO`]: metadata, [`${name}.dist-info/METADATA`]: metadata })
    const dist = tempDir(t)
    shell(
      source,
      `tar -czf ${dist}/${name}.tar.gz ${name}; zip -r ${dist}/${name}-py3-none-any.whl *.dist-info`,
    )
    seal(dist)
    const uploads: string[] = []
    const url = await serve(t, ({ headers }, body) => {
      uploads.push(`${/filename="(.+)"/.exec(body)?.[1]} ${atob(headers.authorization?.split(' ')[1] ?? '')}`)
      return [200, {}]
    })
    const publish = (token: string) =>
      run(t, ['.ci/publish', 'pypi', dist], { TWINE_REPOSITORY_URL: url, PYPI_TOKEN: token })
    t.like(await publish(''), { code: 0 })
    t.like(await publish(SECRET), { code: 0, err: '' })
    appendFileSync(join(dist, `${name}.tar.gz`), 'x')
    t.regex((await publish(SECRET)).err, /is not a complete, unchanged release/)
    t.deepEqual(
      uploads,
      ['-py3-none-any.whl', '.tar.gz'].map(end => `${name}${end} __token__:${SECRET}`),
    )
  },
)
