import test from 'ava'
import { describesOutage, isOutage, remoteFailure } from './remote-failure.ts'

const HUNG_UP = 'fatal: the remote end hung up unexpectedly'

function failureOf(stderr: string, url = 'https://git.example/a.git') {
  return remoteFailure({ url, isPush: true, stderr, tokenSetting: 'tokenFile', secrets: ['hunter2'] })
}

test('a failure of the host or the network is an outage', t => {
  for (const stderr of [
    "fatal: unable to access 'https://git.example/a.git/': The requested URL returned error: 503",
    "fatal: unable to access 'https://git.example/a.git/': The requested URL returned error: 429",
    `error: RPC failed; HTTP 502 curl 22\n${HUNG_UP}`,
    'ssh: Could not resolve hostname git.example: Temporary failure in name resolution',
    'ssh: connect to host git.example port 22: Connection timed out',
    'remote: Internal Server Error\n ! [remote rejected] a -> main (Internal Server Error)',
    `remote: Resolving deltas: 100% (1/1)\nremote: checking\n${HUNG_UP}`,
    'it made no progress for 300 s',
    'remote: fatal error in commit_refs\n ! [remote rejected] a -> main (failure)',
    ' ! [remote rejected] a -> protected (storage is moving)',
    "fatal: unable to access 'https://git.example/a.git/': CONNECT tunnel failed, response 503",
    'remote: We will be right back',
    'remote: error: Read-only file system\n ! [remote rejected] a -> main (Internal Server Error)',
    'remote: The service is suspended for maintenance',
  ])
    t.true(isOutage(failureOf(stderr)), stderr)
})

test('a lasting error is no outage, even if it also closes the connection', t => {
  for (const stderr of [
    `error: RPC failed; HTTP 413 curl 22\n${HUNG_UP}`,
    `fatal: write error: No space left on device\n${HUNG_UP}`,
    'ana@bastion: Permission denied (publickey).\nkex_exchange_identification: Connection closed by remote host',
    'Received disconnect from 192.0.2.1 port 22:2: Too many authentication failures',
    "fatal: repository 'https://git.example/a.git/' not found",
    'remote: ticket check: HTTP 503\n ! [remote rejected] a -> main (pre-receive hook declined)',
    'server certificate verification failed',
    'it was stopped',
    'remote: You are not allowed to push code to this project.',
    'remote: You are not allowed to download code from this project.',
    "remote: You can't push code to an archived project.",
    'ERROR: This repository was archived so it is read-only.',
    "ERROR: The 'acme' organization has enabled or enforced SAML SSO.",
    'ERROR: Your account is suspended. Please visit https://support.github.com for more information.',
    'remote: Your account has been blocked.',
    'remote: Your SSH key has expired.',
    "ERROR: Repository 'acme/a' is disabled.",
    'ERROR: The repository owner has an IP allow list enabled, and your IP address is not permitted',
    'remote: TF401019: The Git repository with name or identifier a is unavailable to you',
    'SSL certificate problem: unable to get local issuer certificate',
    'CONNECT tunnel failed, response 407',
    'remote: The project you were looking for could not be found',
    "git: 'lfs' is not a git command. See 'git --help'.",
    'cannot start git: spawn git ENOENT',
    ' ! [rejected]        a -> main (fetch first)',
    " ! [remote rejected] a -> main (cannot lock ref 'refs/heads/main': is at b but expected c)",
    ' ! [remote rejected] a -> main (push declined due to repository rule violations)',
    ' ! [remote rejected] a -> main (TF402455: Pushes to this branch are not permitted)',
    'remote: No space left on device\n ! [remote rejected] a -> main (unpacker error)',
  ])
    t.false(isOutage(failureOf(stderr)), stderr)
  t.false(isOutage(failureOf(HUNG_UP, '/srv/a.git')))
})

test('an unknown error of a program that also renders files is an outage only if Git failed', t => {
  t.true(describesOutage('failed to list refs: we will be right back'))
  t.true(describesOutage('`git fetch origin --tags` failed exit status 128: we will be right back'))
  t.false(describesOutage('failed to list refs: authentication required'))
  t.false(describesOutage('`helm template .` failed exit status 1: nil pointer evaluating interface'))
})

test('an error is one bounded line without credentials or control characters', t => {
  const stderr = `${'banner\n'.repeat(50)}${'x'.repeat(9_000)}
\u001B[31mbad token hunter2\u001B[0m
cannot get https://ana:hunter3@lfs.example/a?signature=hunter4`
  const { message } = failureOf(stderr, 'https://ana:hunter5@git.example/a.git')
  t.regex(message, /bad token …; cannot get https:\/\/…@lfs\.example\/a\?…$/)
  t.notRegex(message, /hunter|\p{Cc}/u)
  t.true(message.length < 500)
})
