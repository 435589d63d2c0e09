// Preload this module with `--import`. When the process exits, it writes each in-memory journal to a file whose path
// begins with `KONOR_CAPTURE`. `runtime/core/kernel/README.md` has the steps.

import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { serialize } from 'node:v8'
import { MemoryDisk } from '../../../journal/memory-journal.ts'
import type { OldJournal } from '../old-journal.test.kit.ts'

export type CapturedJournal = Pick<OldJournal, 'situation' | 'records'>

const prefix = process.env['KONOR_CAPTURE']
if (prefix === undefined) throw new Error('set KONOR_CAPTURE to FOLDER/NAME')
mkdirSync(dirname(prefix), { recursive: true })

const disks = new Set<MemoryDisk>()
const head: (this: MemoryDisk) => ReturnType<MemoryDisk['head']> = Reflect.get(MemoryDisk.prototype, 'head')
MemoryDisk.prototype.head = function (this: MemoryDisk) {
  disks.add(this)
  return head.call(this)
}

process.on('exit', () => {
  for (const [index, disk] of [...disks].entries()) {
    const records = disk.records.map(({ id: _id, prevHash: _prevHash, hash: _hash, ...record }) => record)
    const journal: CapturedJournal = { situation: basename(prefix), records }
    if (records[0]?.seq === 1) writeFileSync(`${prefix}-${process.pid}-${index}`, serialize(journal))
  }
})
