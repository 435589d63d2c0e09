import process from 'node:process'
import test from 'ava'
import { CAUSES } from './causes.ts'
import { DoctorStage } from './doctor-stage.ts'
import { drawSetup } from './draw-setup.ts'
import { failingCodes, findDisagreements, findHarmAfterFixes, isWrong } from './examine.ts'

const SEEDS = Array.from({ length: 200 }, (_, index) => index + 1)

for (const [code, causes] of Object.entries(CAUSES))
  for (const { title, setup, wrong, also = [] } of causes)
    test.serial(`${code}, ${title}: the ${wrong} value goes wrong, and the fix works`, async t => {
      t.deepEqual(await failingCodes(setup), [code, ...also])
      const outcome = await DoctorStage.play(setup, stage => stage.send(wrong))
      t.true(isWrong(wrong, outcome), outcome.text)
      t.deepEqual(await findHarmAfterFixes(setup), [])
    })

test.serial('at least a third of the drawn set-ups have no fail', async t => {
  let sound = 0
  for (const seed of SEEDS) if ((await failingCodes(drawSetup(seed))).length === 0) sound++
  t.true(3 * sound >= SEEDS.length, `${sound} of ${SEEDS.length}`)
})

for (const seed of process.env['KONOR_TEST'] === 'full' ? SEEDS : SEEDS.slice(0, 15))
  test.serial(`seed ${seed}: the outcomes agree with the doctor`, async t => {
    const setup = drawSetup(seed)
    t.deepEqual(await findDisagreements(setup), [], JSON.stringify(setup))
  })
