import {
  CENTRAL_CODES,
  type FindingMeanings,
  GROUP_CODES,
  PROCESS_CODES,
} from '../../core/contract/protection-codes.ts'

/** Returns `docs/reference/protection.md`. */
export function renderProtectionReference(): string {
  return `# Findings of \`konor doctor\`

This page is generated from central's table of findings. [\`konor doctor\`](cli.md#konor-doctor-group) prints each finding with a fix.

| level | meaning | exit code |
|---|---|---|
| \`fail\` | A change that breaks every request or every process would commit, or no change can commit. | 1 |
| \`warn\` | A smaller harm would commit, a bad change would reach many users, or a good one may stall. | 1 with \`--strict\` |
| \`note\` | Worth knowing. \`-o wide\` also prints its fix. | 0 |

\`konor describe group\` and the group's page show the same findings. \`diff\`, \`plan\` and \`--dry-run\` show each \`fail\` of the groups that change,
and the overview counts those groups. No finding stops a write or raises an alert.

## Evidence

\`\`\`text
$ konor doctor shop-prod
shop: restarts on each change; 310 requests a minute on 14 routes
\`\`\`

The doctor claims only that a change which crashes *those* processes, or fails *those* requests, would stop. It cannot know whether they are the requests that matter.
\`konor describe group\`, the group's page and \`evidence\` in the API have the same facts.

| \`loads\` | the service |
|---|---|
| \`sdk\` | acknowledges each change through its SDK. |
| \`restart\` | is restarted by \`konor run\` or \`kube-sync\`. |
| \`verified\` | gets a file or a reload, and has a \`--verify\` command. The doctor cannot know whether that command proves the load. A key that is in no file reaches the program only at its next start. |
| \`unverified\` | gets a file or a reload, without that command. |
| \`never\` | has only variables, and keeps running. A signal does not change variables. |
| \`unknown\` | has not reported how it loads values. It raises no finding about its loads. |

A job's note names each \`unverified\` and \`never\` service as untested, even if the risk is accepted. The job's state and exit code do not change.
The note describes the services that run now, so it ends when you fix them.

The rate is the mean of the last hour over all online nodes. It omits health probes. An agent reports a new figure only if it differs by a quarter, and at most once an hour after its first two hours.
Requests are counted only under \`watchRequests\`.

A rollout judges a service's requests once one wave has had [enough of them](rollouts/requests.md#enough-requests). The doctor applies that threshold to the busiest period of the last day.
If no single node reaches it, the doctor adds up the hourly rates of a wave's nodes. Failed requests do not count, because no change can look worse than they do.
With one request each minute, a rollout still stops a change that fails nearly all of them, so the doctor only warns.
A group remembers such a period on one node for a day, also after a deploy or a restart of the agent. In a quiet hour, a change can still pass on uptime alone, and its job's note then reports that.

## Groups

Central judges the policy's effective options, also through \`uses\` and \`then\`. A canary counts as a wave.
A *service* is a process in \`spec.processes\`, or any process if the group lists none.

${tableOf(GROUP_CODES)}

For a program that \`konor run\` starts, the fix for missing requests, routes or durations is [\`--port\`](../guides/develop/port.md).
Central does not know whether a service has that flag. It therefore reports nothing about the hangs that a log with durations [cannot show](access-logs.md#what-a-log-cannot-show).

An agent learns how a service ends only while it runs.

### Accept a risk

A database serves no HTTP requests. This line in its Group's \`spec\` turns that finding into a note:

\`\`\`yaml
acceptRisks: [uncounted]
\`\`\`

It covers all processes of the group. These codes can also name one, as in \`uncounted:mailer\`: ${PROCESS_CODES.map(code => `\`${code}\``).join(', ')}.
Changing the list needs the same rights and approvals as changing \`policy\`.

### What central cannot judge

Findings about requests and processes are notes if the policy has a custom statechart or health checks, or if only \`konor run --once\` reads the group.
A missing listed process still fails with health checks, because it stalls every change. \`unloaded\` and \`unverified-load\` also stay, because no check sees a value that no process runs.

## Central

These findings describe the central that answers. Under strict access, only operators see them.

${tableOf(CENTRAL_CODES)}
`
}

function tableOf(codes: Readonly<Record<string, FindingMeanings>>): string {
  const rows = Object.entries(codes).flatMap(([code, levels]) =>
    Object.entries(levels).map(
      ([level, meaning], index) => `| ${index === 0 ? `\`${code}\` ` : ''}| ${level} | ${meaning} |`,
    ),
  )
  return ['| code | level | when |', '|---|---|---|', ...rows].join('\n')
}
