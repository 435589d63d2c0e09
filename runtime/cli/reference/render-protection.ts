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

## Groups

Central judges the policy's effective options, also through \`uses\` and \`then\`. A canary counts as a wave.
A *service* is a process in \`spec.processes\`, or any process if the group lists none.

${tableOf(GROUP_CODES)}

An agent learns how a service ends only while it runs, and a new pod's agent knows no earlier requests.

### Accept a risk

A database serves no HTTP requests. This line in its Group's \`spec\` turns that finding into a note:

\`\`\`yaml
acceptRisks: [uncounted]
\`\`\`

It covers all processes of the group. These codes can also name one, as in \`uncounted:mailer\`: ${PROCESS_CODES.map(code => `\`${code}\``).join(', ')}.
Changing the list needs the same rights and approvals as changing \`policy\`.

### What central cannot judge

Findings about requests and processes are notes if the policy has a custom statechart or health checks, or if only \`konor run --once\` reads the group.
A missing listed process still fails with health checks, because it stalls every change.

## Central

These findings describe the central that answers. Under \`--strict-access\`, only operators see them.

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
