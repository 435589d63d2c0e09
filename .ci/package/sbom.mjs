// The software bill of materials, in CycloneDX. A scanner cannot see into the bundles or `konor-lib`, so the list comes
// from the inputs of the build.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PROVIDER_PLATFORMS, runGoFor } from './ecosystem-packages.mjs'
import { LIBRARIES } from './shipped-libraries.mjs'
import { NODE_VERSION } from './single-file.mjs'
import { ARCH, put, run } from './tools.mjs'

export function writeSbom({ out, release }) {
  // npm's dependency graph has the development tools too, so it is left out.
  const {
    components,
    dependencies: _graph,
    ...sbom
  } = JSON.parse(
    run('npm', [
      'sbom',
      '--sbom-format=cyclonedx',
      '--sbom-type=application',
      '--package-lock-only',
      '--include=dev',
    ]),
  )
  // npm names the project after its folder, and an aliased package after its alias.
  const named = one => ({ ...one, name: one['bom-ref'].replace(/@[^@]+$/, '') })
  const shipped = shippedNpmPackages()
  const node = {
    ...component('node', NODE_VERSION, `pkg:generic/node@${NODE_VERSION}`),
    type: 'application',
    cpe: `cpe:2.3:a:nodejs:node.js:${NODE_VERSION}:*:*:*:*:*:*:*`,
  }
  const all = [
    ...components.filter(one => shipped.has(one['bom-ref'])).map(one => ({ ...named(one), properties: [] })),
    node,
    ...systemLibraries(),
    ...goModules(),
  ]
  const document = {
    ...sbom,
    metadata: { ...sbom.metadata, component: named(sbom.metadata.component) },
    components: [...new Map(all.map(one => [one['bom-ref'], one])).values()],
  }
  put(join(out, `konorkestra-${release}-${ARCH}.cdx.json`), `${JSON.stringify(document, undefined, 2)}\n`)
}

/** As `NAME@VERSION`: the production dependencies, and the development dependencies that the build contains. */
function shippedNpmPackages() {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'))
  const notices = readFileSync('build/inspector/assets/licenses.txt', 'utf8').split('\n')
  // The build has a copy of one file each of cbor-x and elkjs, with notices of their own.
  const isInBuild = (name, version) =>
    ['cbor-x', 'elkjs'].includes(name) || notices.some(line => line.startsWith(`${name} ${version}, `))
  return new Set(
    Object.entries(packages).flatMap(([path, { name = path.split('node_modules/').at(-1), version, dev }]) =>
      dev !== true || isInBuild(name, version) ? [`${name}@${version}`] : [],
    ),
  )
}

/** `konor-lib` has the installed versions, and the images have the newest. */
function systemLibraries() {
  const release = readFileSync('/etc/os-release', 'utf8')
  const [system, number] = ['ID', 'VERSION_ID'].map(
    key => new RegExp(`^${key}="?([^"\n]*)`, 'm').exec(release)?.[1],
  )
  return Object.keys(LIBRARIES).flatMap(name => {
    const query = field => run('dpkg-query', ['--show', `--showformat=\${${field}}`, `${name}:${ARCH}`])
    const newest = /^Version: (.+)/m.exec(run('apt-cache', ['show', '--no-all-versions', name]))[1]
    // Advisories name the source package.
    const qualifiers = `arch=${ARCH}&distro=${system}-${number}&upstream=${query('source:Package')}`
    return [query('Version'), newest].map(version =>
      component(
        name,
        version,
        `pkg:deb/${system}/${encodeURIComponent(name)}@${encodeURIComponent(version)}?${qualifiers}`,
      ),
    )
  })
}

/** The modules that the provider links on any platform. Replaced modules are folders of this repository. */
function goModules() {
  const format = '{{with .Module}}{{if not (or .Main .Replace)}}{{.Path}} {{.Version}}{{end}}{{end}}'
  const lines = PROVIDER_PLATFORMS.flatMap(platform =>
    runGoFor(platform, ['list', '-deps', '-f', format]).trim().split('\n'),
  )
  const compiler = runGoFor(PROVIDER_PLATFORMS[0], ['env', 'GOVERSION']).trim().replace(/^go/, '')
  return [['stdlib', compiler], ...lines.map(line => line.split(' '))].map(([path, version]) =>
    component(path, version, `pkg:golang/${path}@${encodeURIComponent(version)}`),
  )
}

function component(name, version, purl) {
  return { 'bom-ref': purl, type: 'library', name, version, purl }
}
