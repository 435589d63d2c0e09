// Copies the version in package.json to every other place that states it. `npm version X` runs this script.
//
//   node .ci/sync-version.mjs [--check]     --check writes nothing, and fails if a place differs
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'

const NUMBER = String.raw`\d+\.\d+\.\d+`
/** Matches each version that directly follows `prefix`. */
const after = prefix => new RegExp(`(?<=${prefix.source})${NUMBER}`, 'gm')

/**
 * Matches a version in a file name, image tag or install path. A bare version in prose refers to a specific release
 * and is not updated.
 */
const ARTIFACT = after(/konorkestra[a-z-]*[-_:/]/)
const MAVEN = after(/<artifactId>konorkestra[a-z-]*<\/artifactId>\s*<version>/)

/** Each of these files must contain its pattern. */
const PLACES = [
  ['package-lock.json', after(/"name": "konorkestra",\s*"version": "/)],
  ['agent/sdk/package.json', after(/^ {2}"version": "/)],
  ['agent/python/pyproject.toml', after(/^version = "/)],
  ...['', 'core/', 'openfeature/', 'spring-boot/'].map(module => [`agent/java/${module}pom.xml`, MAVEN]),
  ['runtime/go/terraform-provider/version.go', after(/^const version = "/)],
  ['docs/install/helm/konorkestra/Chart.yaml', after(/^(?:version|appVersion): /)],
  ['docs/reference/openapi.json', after(/^ {4}"version": "/)],
]

/** The changelog and the decision records describe earlier releases. */
function documents() {
  const paths = readdirSync('docs', { recursive: true }).map(path => `docs/${path.replaceAll('\\', '/')}`)
  const texts = paths.filter(path => /(\.md|\.ya?ml|Dockerfile)$/.test(path))
  return ['README.md', ...texts.filter(path => !/^docs\/(CHANGELOG\.md|adr\/)/.test(path))]
}

function fail(message) {
  console.error(message)
  process.exitCode = 1
}

const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
if (!new RegExp(`^${NUMBER}$`).test(version)) {
  fail(
    `The version must be MAJOR.MINOR.PATCH, because Debian, RPM and Python spell suffixes differently: ${version}`,
  )
  process.exit()
}

for (const [path, pattern] of PLACES)
  if (readFileSync(path, 'utf8').search(pattern) < 0)
    fail(`${path} contains no version. Update PLACES in .ci/sync-version.mjs.`)

const mentions = documents().flatMap(path => [ARTIFACT, MAVEN].map(pattern => [path, pattern]))
for (const [path, pattern] of [...PLACES, ...mentions]) {
  const text = readFileSync(path, 'utf8')
  const synced = text.replace(pattern, version)
  if (synced === text) continue
  if (process.argv.includes('--check'))
    fail(`${path} does not contain version ${version}. Run: node .ci/sync-version.mjs`)
  else writeFileSync(path, synced)
}
