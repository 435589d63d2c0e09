import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { withoutKeys } from './entries-as-environment.ts'
import type { OutputMask } from './output-mask.ts'
import { isExecutableUnavailable, RunningCommand } from './running-command.ts'
import { commandLineOf, hasShell } from './shell-command.ts'

/** The time limit of `--check` and `--reload`. The rollout waits while they run. */
const HOOK_TIMEOUT_MS = 60_000
const NOT_FOUND = 127
/** The exit codes of a shell for a command that is not executable or not found. */
const NOT_RUNNABLE: ReadonlySet<unknown> = new Set([126, NOT_FOUND])

const HOOKS = {
  check: { code: 'KONOR_RUN_CHECK_FAILED', subject: 'the check' },
  reload: { code: 'KONOR_RUN_RELOAD_FAILED', subject: 'the --reload command' },
  verify: { code: 'KONOR_RUN_VERIFY_FAILED', subject: 'the --verify command' },
} as const

/** Variables with which a shell, the dynamic loader, an interpreter or a common tool selects code to run. */
const SELECTS_CODE = new RegExp(
  `^(?:${[
    'PATH|CDPATH|HOME|IFS|SHELL|SHELLOPTS|BASHOPTS|BASH_ENV|PS4|ZDOTDIR|XDG_(?:CONFIG|DATA)_(?:HOME|DIRS)',
    'LD_(?:AUDIT|DEBUG|DEBUG_OUTPUT|LIBRARY_PATH|ORIGIN_PATH|PRELOAD|PROFILE|PROFILE_OUTPUT|TRACE_LOADED_OBJECTS)',
    'DYLD_\\w+|GCONV_PATH|GLIBC_TUNABLES|LOCPATH|NLSPATH|OPENSSL_(?:CONF|CONF_INCLUDE|ENGINES|MODULES)',
    'NODE_(?:OPTIONS|PATH)|(?:NPM_CONFIG|npm_config)_\\w+',
    'PYTHON(?:BREAKPOINT|HOME|INSPECT|PATH|PLATLIBDIR|PYCACHEPREFIX|STARTUP|USERBASE|WARNINGS)',
    'PERL5?(?:DB|LIB|OPT)|RUBY(?:LIB|OPT)|GEM_(?:HOME|PATH)|BUNDLE_GEMFILE|PHPRC|PHP_INI_SCAN_DIR|LUA_(?:C?PATH|INIT)\\w*',
    'CLASSPATH|JAVA_(?:HOME|OPTS|TOOL_OPTIONS)|(?:JDK)?_JAVA_OPTIONS|DOTNET_STARTUP_HOOKS',
    'GIT_(?:CONFIG\\w*|DIR|EXEC_PATH|EXTERNAL_DIFF|PROXY_COMMAND|SSH|SSH_COMMAND|TEMPLATE_DIR)|(?:GIT|SSH|SUDO)_ASKPASS',
    '(?:GIT_|SYSTEMD_)?(?:EDITOR|PAGER)|VISUAL|BROWSER|LESSOPEN|CURL_HOME|DOCKER_CONFIG|KUBECONFIG|TAR_OPTIONS',
    '(?:GNU)?MAKEFLAGS|MAKEFILES|GOFLAGS|RSYNC_(?:RSH|CONNECT_PROG)',
  ].join('|')})$`,
)

/** The variables that do not come from entries. */
export interface BaseVariables {
  /** The entries are added to these. */
  readonly environment: NodeJS.ProcessEnv
  /** These win over the entries. */
  readonly fixedVariables?: Readonly<Record<string, string>> | undefined
}

export interface HookContext {
  readonly environment: NodeJS.ProcessEnv
  readonly clock: Clock
  readonly outputMask?: OutputMask | undefined
  /** Aborting this signal kills the hook. */
  readonly ending?: AbortSignal | undefined
  /** Default: 60,000. */
  readonly timeoutMs?: number
  /** A command, with its arguments, that starts the shell. */
  readonly wrapper?: readonly string[]
}

/**
 * Runs the shell command of `--check`, `--reload` or `--verify`. Resolves with undefined when it exits with 0, and
 * otherwise with the hook's error. The error quotes the output but not the command, which may contain a password.
 */
export async function runHook(
  hook: keyof typeof HOOKS,
  script: string,
  { environment, clock, ending, outputMask, timeoutMs = HOOK_TIMEOUT_MS, wrapper = [] }: HookContext,
): Promise<KonorError | undefined> {
  const { code, subject } = HOOKS[hook]
  const line = [...wrapper, ...commandLineOf(script, environment)]
  const running = await RunningCommand.start(line, environment, clock).catch((thrown: KonorError) => {
    if (hasShell() || !isExecutableUnavailable(thrown)) throw thrown
    // Callers treat a missing program alike with and without a shell.
    const details = { exitCode: NOT_FOUND, timedOut: false }
    return new KonorError(code, `${subject} failed: ${thrown.message}`, { details })
  })
  if (running instanceof KonorError) return running
  const kill = (): void => running.kill()
  if (ending?.aborted === true) kill()
  ending?.addEventListener('abort', kill, { once: true })
  const exit = await running.settle(timeoutMs, clock)
  ending?.removeEventListener('abort', kill)
  if (exit?.code === 0) return undefined
  // A reload may have started the service, which has to survive a failure of the rest of the script.
  if (exit === undefined || hook !== 'reload') kill()
  const how =
    exit === undefined ? `did not finish within ${timeoutMs / 1_000} s` : await running.describeExit()
  const details = { exitCode: exit?.code ?? null, timedOut: exit === undefined }
  return new KonorError(code, `${subject} ${outputMask?.reportable(how) ?? how}`, { details })
}

/** Returns the variables from entries that hooks do not receive, because an editor could run code with them. */
export function variablesKeptFromHooks(variables: Readonly<Record<string, string>>): string[] {
  return Object.keys(variables).filter(name => SELECTS_CODE.test(name))
}

/** Returns the variables of a hook or a probe. */
export function hookEnvironment(
  { environment, fixedVariables }: BaseVariables,
  variables: Readonly<Record<string, string>>,
): NodeJS.ProcessEnv {
  return { ...environment, ...withoutKeys(variables, variablesKeptFromHooks(variables)), ...fixedVariables }
}

/** Whether a hook failed because the shell could not run its command, for example after a typo. */
export function isHookNotRunnable(thrown: unknown): boolean {
  return isKonorError(thrown) && NOT_RUNNABLE.has(thrown.details?.['exitCode'])
}
