import { execFileSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'
import { testWith, testWithout } from './test-with.test.kit.ts'

const SOURCE = `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
static void hold(void) {
  while (access(getenv("HUNG_DISK"), F_OK) == 0) usleep(20000);
}
int fsync(int fd) { hold(); return ((int (*)(int))dlsym(RTLD_NEXT, "fsync"))(fd); }
int fdatasync(int fd) { hold(); return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(fd); }
ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t at) {
  hold();
  return ((ssize_t (*)(int, const void *, size_t, off64_t))dlsym(RTLD_NEXT, "pwrite64"))(fd, bytes, size, at);
}
`

/** Declares tests that use `hangingDisk`. Each body receives the path of the C compiler. */
export const testWithHangingDisk: ReturnType<typeof testWith> =
  process.platform === 'linux' ? testWith('gcc') : testWithout('A disk that hangs needs LD_PRELOAD on Linux.')

/** Makes the writes of a program that starts with `env` wait from `hang` until `resume`, without an error. */
export function hangingDisk(t: TeardownContext, compiler: string) {
  const folder = tempDir(t)
  const [library, flag] = [join(folder, 'hang.so'), join(folder, 'hung')]
  execFileSync(compiler, ['-shared', '-fPIC', '-x', 'c', '-', '-o', library, '-ldl'], { input: SOURCE })
  return {
    env: { LD_PRELOAD: library, HUNG_DISK: flag, UV_USE_IO_URING: '0' },
    hang: (): void => writeFileSync(flag, ''),
    resume: (): void => rmSync(flag),
  }
}
