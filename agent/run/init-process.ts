import { existsSync, readFileSync } from 'node:fs'
import { FORWARDED_SIGNALS } from './run-signals.ts'
import { hasShell, SHELL } from './shell-command.ts'

/** Set for the `konor run` that the init script starts. */
const UNDER_INIT = 'KONOR_RUN_UNDER_INIT'
/** The variables that the shell was started with. */
const INIT_VARIABLES = '/proc/1/environ'

/**
 * A minimal init script. It runs the command in its arguments, reaps orphans, forwards signals and exits with the
 * command's code. A signal interrupts `wait`, so it waits again.
 */
export const INIT_SCRIPT = `
exec 3<&0
${UNDER_INIT}=1 "$@" <&3 3<&- &
program=$!
exec 3<&-
for name in ${FORWARDED_SIGNALS.map(name => name.slice(3)).join(' ')}; do trap "kill -$name $program" $name; done
wait $program; code=$?
while kill -0 $program 2>/dev/null; do wait $program; code=$?; done
wait $program; late=$?
test $late = 127 || code=$late
exit $code`

/**
 * Replaces this process with a shell that acts as init and restarts `konor run`. In a container `konor run` is often
 * PID 1, and Node reaps only its own children, so orphans would remain as zombies. Returns if this is not PID 1, or
 * without a shell.
 */
export function reexecUnderInit(): void {
  if (process.ppid === 1 && UNDER_INIT in process.env) return restoreVariables()
  if (process.pid !== 1 || !hasShell()) return
  // The single executable has no script path. Node puts the invoked name in that position.
  const isSingleFile = (process.getBuiltinModule('node:sea') as { isSea(): boolean }).isSea()
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(isSingleFile ? 2 : 1)]
  process.execve?.(SHELL, ['sh', '-c', INIT_SCRIPT, 'konor run', ...again], process.env)
}

/** A shell drops names such as `discovery.type`, and adds its own. Arguments would show the values to `ps`. */
function restoreVariables(): void {
  delete process.env[UNDER_INIT]
  if (!existsSync(INIT_VARIABLES)) return
  const original = readFileSync(INIT_VARIABLES, 'utf8').matchAll(/([^=\0]+)=([^\0]*)\0/g)
  for (const name of Object.keys(process.env)) delete process.env[name]
  for (const [, name = '', value] of original) process.env[name] = value
}
