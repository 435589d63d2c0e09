import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { konorWithServer } from '../../simulations/kit/central.test.kit.ts'

test('importing a file with sixty keys reports only the changed key', async t => {
  const { konor } = await konorWithServer(t)
  const file = join(tempDir(t), '.env')
  const take = async (last: string): Promise<string> => {
    const lines = Array.from({ length: 60 }, (_, at) => `SETTING_${at}=${at === 59 ? last : `is ${at}`}\n`)
    writeFileSync(file, lines.join(''))
    return (await konor(['config', 'import', '/shop', file])).err
  }
  t.regex(await take('old'), /^60 new keys: SETTING_0, SETTING_1, .* and 55 more\nnew path \/shop/)
  t.regex(await take('new'), /^SETTING_59 changed\n59 keys unchanged\n/)
})
