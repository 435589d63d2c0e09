import { existsSync, readdirSync, readFileSync } from 'node:fs'
import test from 'ava'
import { createKonor } from '../../../simulations/commands/konor.ts'
import { REFERENCE_FOLDER, renderReference } from './render-reference.ts'

const HOW = 'run: npm run generate'

test('the committed reference matches the declarations', async t => {
  const files = await renderReference(createKonor())
  for (const [path, text] of files) {
    const file = new URL(path, REFERENCE_FOLDER)
    t.true(existsSync(file), `docs/reference/${path} is missing; ${HOW}`)
    if (existsSync(file))
      t.is(readFileSync(file, 'utf8'), text, `docs/reference/${path} is out of date; ${HOW}`)
  }
  for (const name of readdirSync(new URL('errors/', REFERENCE_FOLDER)))
    t.true(files.has(`errors/${name}`), `docs/reference/errors/${name} matches no code; ${HOW}`)
})

test("every command's help has its own example and a next step", t => {
  const check = (command: ReturnType<typeof createKonor>, words: string): void => {
    for (const subcommand of command.commands) {
      const line = `${words} ${subcommand.name()}`
      t.true(subcommand.examples.length > 0, line)
      t.true(
        subcommand.examples.some(([example]) => example.includes(line)),
        line,
      )
      t.regex(subcommand.nextStep ?? '', /\S/, line)
      t.not(subcommand.summary(), '', line)
      check(subcommand, line)
    }
  }
  check(createKonor(), 'konor')
})
