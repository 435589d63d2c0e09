// Collects the license notices of bundled npm packages.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export function licenseOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter(file => /^(licen[sc]e|notice)/i.test(file))
  return [
    `${name} ${version}, ${license}\n`,
    ...files.map(file => readFileSync(join(folder, file), 'utf8')),
  ].join('\n')
}
