import { existsSync } from 'node:fs'

/**
 * Waits for the program in its arguments, and for the processes that others leave behind; passes signals on, and ends
 * with the program's code. A signal ends `wait` before the program has ended: so it waits again.
 */
export const FIRST_PROCESS = `
exec 3<&0
"$@" <&3 3<&- &
program=$!
exec 3<&-
for name in TERM INT HUP QUIT USR1 USR2; do trap "kill -$name $program" $name; done
wait $program; code=$?
while kill -0 $program 2>/dev/null; do wait $program; code=$?; done
wait $program; late=$?
test $late = 127 || code=$late
exit $code`

const SHELL = '/bin/sh'

type Execve = (file: string, args: readonly string[], environment: NodeJS.ProcessEnv) => void

/**
 * In a container `konor run` is often process 1, which inherits every process whose parent has ended. Node waits for
 * its own children alone, and the others would stay as zombies: so a shell becomes process 1, and starts us again.
 * Returns where that is not needed or cannot be done: in Node before 22.15, and without a shell.
 */
export function leaveFirstPlace(): void {
  const { execve } = process as { readonly execve?: Execve }
  if (process.pid !== 1 || execve === undefined || !existsSync(SHELL)) return
  // The single file has no script: Node gives the name that it was started by in that place.
  const isSingleFile = (process.getBuiltinModule('node:sea') as { isSea(): boolean }).isSea()
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(isSingleFile ? 2 : 1)]
  execve(SHELL, ['sh', '-c', FIRST_PROCESS, 'konor run', ...again], process.env)
}
