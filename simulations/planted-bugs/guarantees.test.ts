import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { findProjectRoot } from '../tidy/project-files.ts'
import { PLANTED_BUGS } from './planted-bugs.ts'

const PAGE = join('docs', 'architecture.md')

test('every guarantee lists a check that detects a planted bug', t => {
  const rows = readFileSync(join(findProjectRoot(), PAGE), 'utf8').matchAll(
    /^\| (\d+) \| ([^|]+) \| (.+) \|$/gm,
  )
  const guarantees = [...rows].map(([, number, promise = '', checks = '']) => ({
    number: Number(number),
    promise,
    checks,
  }))
  t.true(guarantees.length >= 12)
  for (const { number, promise, checks } of guarantees) {
    const broken = PLANTED_BUGS.filter(bug => bug.guarantee === number)
    const named = broken.filter(({ detectedBy }) => checks.includes(`\`${detectedBy}.test.ts\``))
    t.true(named.length > 0, `${PAGE} names no check of "${promise}" that a planted bug breaks`)
  }
  const numbers = guarantees.map(({ number }) => number)
  for (const { name, guarantee } of PLANTED_BUGS)
    t.true(numbers.includes(guarantee), `${name} breaks no guarantee of ${PAGE}`)
})
