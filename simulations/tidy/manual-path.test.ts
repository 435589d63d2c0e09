import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import test from 'ava'
import { MANUAL_PATH } from './manual-path.ts'
import { findProjectRoot } from './project-files.ts'

const read = (page: string): string => readFileSync(join(findProjectRoot(), page), 'utf8')
const targetsOf = (page: string, links: RegExp): string[] =>
  [...read(page).matchAll(links)].map(([, target = '']) => posix.join(posix.dirname(page), target))

test('each page of the path ends with a link to the next', t => {
  const next = MANUAL_PATH.slice(0, -1).flatMap(page => targetsOf(page, /\nNext: \[.+\]\((.+)\)\.\n$/g))
  t.deepEqual(next, MANUAL_PATH.slice(1))
})

test('the index lists the path in order', t => {
  t.deepEqual(targetsOf('docs/README.md', /^\d+\. \[.+?\]\((.+?)\)/gm), [...MANUAL_PATH])
})
