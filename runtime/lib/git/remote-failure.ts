// Explains why a Git command failed against a remote. Git exits with the same code for every cause, so only its output
// distinguishes an outage from an error that a user must fix.

import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** SSH and Git hosts print the cause a few lines before the end. */
const LINES_MAX = 5
const LINE_LENGTH_MAX = 300

/** Git's messages for a missing commit or branch. */
const REF_NOT_FOUND = /not our ref|unadvertised object|find remote ref/
const TOKEN_REFUSED = /could not read (Username|Password)|Authentication failed|returned error: 40[13]/
/** Messages from the Git host and its hooks, and the branch's status line. */
const PUSH_MESSAGE = /^(remote:|! \[)/
const PUSH_REJECTED = /^ ! \[(remote )?rejected\]/m
/** Generic advice that Git appends to SSH's error. */
const ADVICE = /^fatal: Could not read from remote repository\.[^]*/m
/** Progress, decoration and notices, which would displace the cause. */
const NOISE = [
  /^((remote|error|fatal):|[\s@=*-])*$/,
  /^(remote: )?(\w+ (objects|deltas): +\d|Total \d|Delta compression)/,
  /^(hint:|Warning: Permanently added|Everything up-to-date)/,
]

/** The first match applies. SSH also reports a denied key after it has ignored the key's file. */
const SSH_HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /HOST IDENTIFICATION HAS CHANGED/,
    "The host's SSH key has changed: verify the new key, then replace the old one in known_hosts",
  ],
  [
    /Host key verification failed/,
    "The host's SSH key is unknown: add it to ~/.ssh/known_hosts of the user that runs Git",
  ],
  [/UNPROTECTED PRIVATE KEY FILE/, 'SSH ignores a key file that other users can read: set its mode to 0600'],
  [
    /Permission denied \(|Too many authentication failures/,
    'The host accepts no SSH key of the user that runs Git: register its public key there',
  ],
]
const READ_ONLY = /read.?only|write access|not authorized to write|permission.* denied/i

/** These can come with the message of a closed connection, and a retry would fail in the same way. */
const LASTING = [
  REF_NOT_FOUND,
  TOKEN_REFUSED,
  READ_ONLY,
  ...SSH_HINTS.map(([cause]) => cause),
  /(HTTP|returned error:) 4(?!08|29)\d\d/,
  /tunnel failed, response 40[37]|code 40[37] from proxy|access denied|authentication required|authorization failed/i,
  // The host denies the account, the key or the repository.
  /not (allowed|permitted|authorized) to|SAML|\bSSO\b|IP (allow|white) ?list|\bTF401019|must accept the Terms/i,
  /archived (project|repo)|(project|repository)\b.* (is|was|has been) (archived|disabled)/i,
  /\b(account|user|key|token|password)\b.* (is|was|has|has been) (suspended|blocked|deactivated|disabled|expired|revoked)/i,
  /unable to authenticate|knownhosts:|no matching [\w ]+ found|Bad (configuration option|owner or permissions)/,
  /(repository|project).* (not (be )?found|does not exist|not exported)|(cannot find|no such) repository/i,
  /does not appear to be a git repository|is this a git repository|url base from redirection/i,
  /No space left|quota exceeded|exceeds maximum allowed size|insufficient permission/,
  /certificate (problem|verif|subject name|file)|x509:/i,
  // Git LFS lacks a file.
  /\[404\]|Object does not exist|missing object/,
  // The URL or the local installation is wrong.
  /URL rejected|bad\/illegal format|transport '.*' not allowed|does not support|mismatched algorithms/,
  /cannot (start|run) |is not a git command|find remote helper/,
  /^(it was stopped|the fetch was cancelled)$/m,
]
/** The reasons in a branch's status line that report a rule of the host, or another push that arrived first. */
const PUSH_REFUSED = [
  /declined|den(y|ied)|prohibited|refus|forbidden|protected|policy|permission|not (allowed|permitted|authorized)/i,
  /\b(TF|VS)\d{6}|checked out|funny ref|refname conflict|missing necessary objects/,
  /fast.forward|lock|update ref|incorrect old value|already exists/,
]
/** A host can fail in this way while it still accepts connections. */
const HOST_FAILED =
  /(HTTP|returned error:|status code:) (408|429|5\d\d)|Internal (Server|API) (\w+ )?(Error|unreachable)|Service Unavailable/i
/** The signs of an outage in a message that can also be about something other than Git. */
const OUTAGE_SIGNS = [
  /failed to list refs|`git fetch [^`]*` failed/,
  HOST_FAILED,
  /could not resolve (host|proxy)|unable to look up|no such host/i,
  /(failed|unable) to connect|couldn't connect|network is unreachable|no route to host/i,
  /connection (was )?(reset|refused|closed|aborted)|closed by remote host|Received disconnect|broken pipe/i,
  /timed out|i\/o timeout|Client\.Timeout|Timeout, server|made no progress/i,
  /hung up unexpectedly|unexpected disconnect|(early|unexpected) EOF|failed to report status/i,
  /RPC failed; curl|Empty reply from server|transfer closed|(Recv|Send) failure|HTTP\/2 stream/,
  /non-properly terminated|Error in the (pull|push) function|SSL_ERROR_SYSCALL/,
]

export interface FailedCommand {
  readonly url: string
  readonly isPush: boolean
  readonly stderr: string
  /** The name of the token's setting. */
  readonly tokenSetting: string
  /** Texts that the error must not contain. A host can repeat a request's header in its response. */
  readonly secrets: readonly string[]
}

/** Returns the error for a failed command. `isOutage` returns whether the same command may succeed later. */
export function remoteFailure(command: FailedCommand): KonorError {
  const { isPush, stderr } = command
  const url = masked(command.url)
  const lines = linesOf(command)
  // Git prints only its advice if the host closes the connection without a word.
  const isSilent = lines.length === 0 && ADVICE.test(stderr)
  const reason =
    lines.slice(-LINES_MAX).reduce(joinLines, '') ||
    (isSilent ? 'the host closed the connection' : 'no error output')
  if (!isFolder(command.url) && !isLasting(stderr))
    return sourceError(`cannot access ${url}: ${reason}`, { mayPass: true, isOutage: true })
  const refusal = isPush ? lines.filter(line => PUSH_MESSAGE.test(line)).join('; ') : ''
  if (refusal !== '') return sourceError(withHint(`${url} rejected the push: ${refusal}`, command))
  if (REF_NOT_FOUND.test(stderr))
    return sourceError(`not found in ${url}: ${reason}. Check that it was pushed`)
  return sourceError(withHint(`cannot access ${url}: ${reason}`, command), { mayPass: true })
}

/** Returns whether a Git host was unreachable, or failed with an error that is not known to last. */
export function isOutage(thrown: unknown): boolean {
  return isKonorError(thrown) && thrown.details['isOutage'] === true
}

/** Returns whether a program that both fetches and renders files failed because of an outage. */
export function describesOutage(message: string): boolean {
  return !isLasting(message) && OUTAGE_SIGNS.some(sign => sign.test(message))
}

/** Each host and proxy has its own texts for an incident, so only a known error counts as lasting. */
function isLasting(stderr: string): boolean {
  // A hook can print anything, but its rejection always has `declined` in the status line.
  const [, status] = /^ ! \[remote rejected\] .*? \((.*)/m.exec(stderr) ?? []
  if (status !== undefined && HOST_FAILED.test(status)) return false
  if (LASTING.some(error => error.test(stderr))) return true
  if (!PUSH_REJECTED.test(stderr)) return false
  return status === undefined || PUSH_REFUSED.some(refusal => refusal.test(status))
}

function linesOf({ stderr, secrets }: FailedCommand): readonly string[] {
  const redacted = secrets.reduce((text, secret) => text.replaceAll(secret, '…'), stderr)
  return masked(redacted.replace(ADVICE, ''))
    .split(/[\r\n]/)
    .map(line => line.replaceAll(/\p{Cc}(\[[\d;]*[a-zA-Z])?/gu, ' ').trim())
    .filter(line => !NOISE.some(noise => noise.test(line)))
    .map(line => line.slice(0, LINE_LENGTH_MAX).toWellFormed())
}

function joinLines(text: string, line: string): string {
  return text === '' ? line : `${text}${/[.:!]$/.test(text) ? '' : ';'} ${line}`
}

function withHint(message: string, command: FailedCommand): string {
  const hint = hintOf(command)
  return hint === undefined ? message : `${message.replace(/\.$/, '')}. ${hint}`
}

function hintOf({ url, isPush, stderr, tokenSetting }: FailedCommand): string | undefined {
  if (isFolder(url) || PUSH_REJECTED.test(stderr)) return undefined
  if (/^(https?|git):\/\//.test(url))
    return TOKEN_REFUSED.test(stderr)
      ? `The repository requires a valid token: see ${tokenSetting}`
      : undefined
  const [, hint] = SSH_HINTS.find(([cause]) => cause.test(stderr)) ?? []
  return hint ?? (isPush && READ_ONLY.test(stderr) ? 'A push needs an SSH key with write access' : undefined)
}

/** Distinguishes a local folder from `host:path` and `https://…`, as Git does. */
export function isFolder(url: string): boolean {
  return url.startsWith('file://') || !/^[^/]*:/.test(url)
}

/** Redacts credentials in URLs. The query of a redirect or an LFS link can hold a signature. */
export function masked(text: string): string {
  return text.replaceAll(/\/\/[^/@\s]+@/g, '//…@').replaceAll(/(https?:\/\/[^\s?]+)\?[^\s'"]+/g, '$1?…')
}

export function sourceError(
  message: string,
  details: { readonly mayPass?: boolean; readonly isOutage?: boolean } = {},
): KonorError {
  return new KonorError('KONOR_APPS_SOURCE', message, { details })
}
