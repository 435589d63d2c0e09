// Gives an executable the entry point in `choose-libraries.c`. The original segments and headers stay in place.
import { readFileSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { run } from './tools.mjs'

/** The oldest glibc that fits. Its dynamic linker must define this symbol version, as those of 2.34 and 2.35 do. */
export const HOST_GLIBC = '2.34'

/** Below Node's own segments, so that the heap stays where it was. */
const ADDRESS = 0x10_0000
/** The largest page size of arm64. */
const PAGE_BYTES = 0x1_0000
const [ET_EXEC, PT_LOAD, PT_INTERP, PT_PHDR, PT_GNU_STACK] = [2, 1, 3, 6, 0x64_74_e5_51]
/** Offsets in the ELF64 file header, and in a program header. */
const [E_TYPE, E_ENTRY, E_PHOFF, E_PHNUM] = [16, 24, 32, 56]
const [P_OFFSET, P_VADDR, P_FILESZ, PHDR_BYTES] = [8, 16, 32, 56]

const numberAt = (bytes, offset) => Number(bytes.readBigUInt64LE(offset))
const isOfType = type => header => header.readUInt32LE() === type

/** Rewrites `program`. Pass another `compiler` for a program of another architecture. */
export function addLibraryChoice(program, compiler = 'gcc') {
  const original = readFileSync(program)
  if (original.readUInt16LE(E_TYPE) !== ET_EXEC) throw new Error(`${program} has no fixed load address`)
  const headers = programHeaders(original)
  const added = compileEntry(original, `${program}.entry`, compiler)
  const addedAt = Math.ceil(original.length / PAGE_BYTES) * PAGE_BYTES
  const addedSegments = programHeaders(added).filter(isOfType(PT_LOAD))
  for (const header of addedSegments)
    header.writeBigUInt64LE(BigInt(addedAt + numberAt(header, P_OFFSET)), P_OFFSET)
  // The kernel gets a table without PT_INTERP. The dynamic linker later gets the original one.
  const table = [...addedSegments, ...[PT_LOAD, PT_GNU_STACK].flatMap(type => headers.filter(isOfType(type)))]
  const result = Buffer.concat([original], addedAt)
  added.copy(result, E_ENTRY, E_ENTRY, E_ENTRY + 8)
  const tableAt = addedAt + Math.ceil(added.length / 8) * 8
  result.writeBigUInt64LE(BigInt(tableAt), E_PHOFF)
  result.writeUInt16LE(table.length, E_PHNUM)
  writeFileSync(program, Buffer.concat([Buffer.concat([result, added], tableAt), ...table]))
}

/** Returns copies. */
function programHeaders(elf) {
  return Array.from({ length: elf.readUInt16LE(E_PHNUM) }, (_, index) => {
    const start = numberAt(elf, E_PHOFF) + index * PHDR_BYTES
    return Buffer.from(elf.subarray(start, start + PHDR_BYTES))
  })
}

function compileEntry(original, output, compiler) {
  const headers = programHeaders(original)
  const interpreter = headers.find(isOfType(PT_INTERP))
  const start = numberAt(interpreter, P_OFFSET)
  const linker = original.toString('utf8', start, start + numberAt(interpreter, P_FILESZ) - 1)
  const constants = {
    ENTRY: numberAt(original, E_ENTRY),
    HEADERS: numberAt(headers.find(isOfType(PT_PHDR)), P_VADDR),
    HEADER_COUNT: headers.length,
    HOST_LINKER: linker,
    LINKER_NAME: basename(linker),
    HOST_GLIBC: `GLIBC_${HOST_GLIBC}`,
    MULTIARCH: run(compiler, ['-print-multiarch']).trim(),
  }
  run(compiler, [
    ...'-std=gnu2x -O1 -Wall -Wextra -Werror -s -static -nostdlib -no-pie -fno-pie -ffreestanding'.split(' '),
    ...'-fno-stack-protector -fno-asynchronous-unwind-tables -Wl,--build-id=none,-z,noexecstack'.split(' '),
    `-Wl,-Ttext-segment=0x${ADDRESS.toString(16)}`,
    ...Object.entries(constants).map(([name, value]) => `-D${name}=${JSON.stringify(value)}`),
    '-o',
    output,
    fileURLToPath(new URL('choose-libraries.c', import.meta.url)),
  ])
  return readFileSync(output)
}
