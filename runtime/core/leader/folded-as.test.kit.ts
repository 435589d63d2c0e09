import type { RecordTime } from '../../../actors/domain/instruction.ts'
import type { Input } from '../kernel/input.ts'
import { Kernel } from '../kernel/kernel.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import { SYSTEM, type TestCore } from './core.test.kit.ts'
import { inputOf } from './input-of.ts'
import type { CommandName } from './commands/commands.ts'
import { REGISTRY } from '../../modules.ts'

/** Refolds the journal so far under an earlier fold version. */
export async function foldedAs(foldVersion: number, { journal }: TestCore): Promise<Kernel> {
  const kernel = REGISTRY.createKernel()
  for await (const record of journal.read(1))
    foldInputs(kernel, decodeInputs(record.payload), record, foldVersion)
  return kernel
}

/** Folds one system command as the next record, `afterMs` later. */
export function foldNext(kernel: Kernel, foldVersion: number, route: CommandName, afterMs = 0): void {
  const { seq, timeMs } = kernel.position
  const at = { seq: seq + 1, timeMs: timeMs + afterMs, wallMs: timeMs + afterMs }
  foldInputs(kernel, [inputOf({ ...SYSTEM, scopes: ['system', 'admin'] }, route, {})], at, foldVersion)
}

function foldInputs(kernel: Kernel, inputs: readonly Input[], at: RecordTime, foldVersion: number): void {
  const { seq, timeMs, wallMs } = at
  const position = { timeline: 1, epoch: 1, seq, timeMs, foldVersion }
  const draft = kernel.draft()
  for (const input of inputs) kernel.fold(draft, input, { seq, timeMs, wallMs }, position)
  kernel.commit(draft, position)
}
