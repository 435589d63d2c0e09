import { hasShell, SHELL } from './shell-command.ts'

/**
 * A minimal init script. It runs the command in its arguments, reaps orphans, forwards signals and exits with the
 * command's code. A signal interrupts `wait`, so it waits again.
 */
export const INIT_SCRIPT = `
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

type Execve = (file: string, args: readonly string[], environment: NodeJS.ProcessEnv) => void

/**
 * Replaces this process with a shell that acts as init and restarts `konor run`. In a container `konor run` is often
 * PID 1, and Node reaps only its own children, so orphans would remain as zombies. Returns if this is not PID 1, on
 * Node before 22.15, or without a shell.
 */
export function reexecUnderInit(): void {
  const { execve } = process as { readonly execve?: Execve }
  if (process.pid !== 1 || execve === undefined || !hasShell()) return
  // The single executable has no script path. Node puts the invoked name in that position.
  const isSingleFile = (process.getBuiltinModule('node:sea') as { isSea(): boolean }).isSea()
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(isSingleFile ? 2 : 1)]
  execve(SHELL, ['sh', '-c', INIT_SCRIPT, 'konor run', ...again], process.env)
}
