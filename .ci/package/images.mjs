// Builds the two images as OCI layout archives that `docker load` also accepts. They have no base image, only the
// libraries that Node needs, from this machine's distribution packages.
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { LIBRARIES } from './shipped-libraries.mjs'
import { ARCH, copy, link, put, run, runAsync } from './tools.mjs'

const USER = 1000
const OCI = 'application/vnd.oci.image'

export async function writeImages(build, trees) {
  const shared = await Promise.all([layerOf(systemTree(build), 0), layerOf(writableTree(build), USER)])
  await Promise.all(
    trees.map(async tree => writeImage(build, tree, [...shared, await productLayer(build, tree)])),
  )
}

function systemTree({ work }) {
  const [downloads, root] = [join(work, 'libraries'), join(work, 'system')]
  mkdirSync(downloads)
  run('apt-get', ['download', ...Object.keys(LIBRARIES)], downloads)
  for (const file of readdirSync(downloads)) {
    run('dpkg-deb', ['--extract', file, root], downloads)
    // Vulnerability scanners read the image's packages and versions from here.
    put(
      join(root, 'var/lib/dpkg/status.d', file.split('_')[0]),
      run('dpkg-deb', ['--field', file], downloads),
    )
  }
  // Newer distributions have a merged /usr and ship these symlinks in another package.
  for (const name of ['lib', 'lib64'])
    if (!existsSync(join(root, name)) && existsSync(join(root, 'usr', name)))
      link(`usr/${name}`, join(root, name))
  copy('/etc/os-release', join(root, 'etc/os-release'))
  put(join(root, 'etc/passwd'), `root:x:0:0::/:/sbin/nologin\nkonor:x:${USER}:${USER}::/data:/sbin/nologin\n`)
  put(join(root, 'etc/group'), `root:x:0:\nkonor:x:${USER}:\n`)
  put(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n')
  mkdirSync(join(root, 'tmp'))
  chmodSync(join(root, 'tmp'), 0o1777)
  mkdirSync(join(root, 'run'))
  return { root, entries: readdirSync(root) }
}

/** A new volume inherits its owner from these directories. */
function writableTree({ work }) {
  const [root, entries] = [join(work, 'writable'), ['data', 'run/konor']]
  for (const entry of entries) mkdirSync(join(root, entry), { recursive: true })
  return { root, entries }
}

function productLayer({ work }, { name, root: from, home }) {
  const root = join(work, `${name}.layer`)
  run('cp', ['-a', from, root])
  // For health checks, and for programs in derived images.
  if (home !== undefined) link(`${home}/node`, join(root, 'usr/bin/node'))
  return layerOf({ root, entries: ['usr'] }, 0)
}

export async function layerOf({ root, entries }, owner) {
  const same = ['--sort=name', '--mtime=@0', '--numeric-owner', `--owner=${owner}`, `--group=${owner}`]
  await runAsync('tar', ['-cf', `${root}.tar`, ...same, '-C', root, ...entries])
  const plain = readFileSync(`${root}.tar`)
  return { plainDigest: digestOf(plain), packed: await promisify(gzip)(plain) }
}

export async function writeImage(
  { work, out, release, version },
  { name, summary, verb },
  layers,
  arch = ARCH,
) {
  const root = join(work, `${name}.image`)
  const blob = (mediaType, content) => putBlob(root, mediaType, content)
  const config = blob(`${OCI}.config.v1+json`, {
    created: new Date().toISOString(),
    architecture: arch,
    os: 'linux',
    config: {
      User: `${USER}:${USER}`,
      Env: ['PATH=/usr/local/bin:/usr/bin:/bin', 'KONOR_DATA=/data', 'KONOR_SOCKET=/run/konor/konor.sock'],
      Entrypoint: ['konor'],
      Cmd: [verb],
      WorkingDir: '/data',
      Volumes: { '/data': {} },
      Labels: {
        'org.opencontainers.image.version': version,
        'org.opencontainers.image.description': summary,
      },
    },
    rootfs: { type: 'layers', diff_ids: layers.map(({ plainDigest }) => plainDigest) },
  })
  const stored = layers.map(({ packed }) => blob(`${OCI}.layer.v1.tar+gzip`, packed))
  const mediaType = `${OCI}.manifest.v1+json`
  const manifest = blob(mediaType, { schemaVersion: 2, mediaType, config, layers: stored })
  put(
    join(root, 'manifest.json'),
    JSON.stringify([
      { Config: pathOf(config), RepoTags: [`${name}:${release}`], Layers: stored.map(pathOf) },
    ]),
  )
  await writeLayout(root, manifest, { name, release }, join(out, `${name}-${release}-${arch}.image.tar`))
}

/** Joins one image's archives for several architectures into one with an OCI index. Returns the index's digest. */
export async function joinImages({ work, out, release }, name, archives) {
  const root = join(work, `${name}.index`)
  const read = path => JSON.parse(readFileSync(join(root, path), 'utf8'))
  mkdirSync(root)
  const manifests = archives.map(archive => {
    run('tar', ['-xf', archive, '--no-same-owner', '--exclude=manifest.json', '-C', root])
    const [{ mediaType, digest, size }] = read('index.json').manifests
    const { architecture, os } = read(pathOf(read(pathOf({ digest })).config))
    return { mediaType, digest, size, platform: { architecture, os } }
  })
  const mediaType = `${OCI}.index.v1+json`
  const index = putBlob(root, mediaType, { schemaVersion: 2, mediaType, manifests })
  await writeLayout(root, index, { name, release }, join(out, `${name}-${release}.image.tar`))
  return index.digest
}

/** Archives the blobs in `root`, with `top` as the image's manifest or index. */
async function writeLayout(root, top, { name, release }, archive) {
  const annotations = {
    'io.containerd.image.name': `docker.io/library/${name}:${release}`,
    'org.opencontainers.image.ref.name': release,
  }
  put(join(root, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
  put(join(root, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests: [{ ...top, annotations }] }))
  await runAsync('tar', ['-cf', archive, '-C', root, ...readdirSync(root)])
}

function putBlob(root, mediaType, content) {
  const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
  const described = { mediaType, digest: digestOf(bytes), size: bytes.length }
  put(join(root, pathOf(described)), bytes)
  return described
}

function pathOf({ digest }) {
  return `blobs/${digest.replace(':', '/')}`
}

function digestOf(bytes) {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`
}
