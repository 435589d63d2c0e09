import { createReadStream } from 'node:fs'
import process from 'node:process'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/vocabulary/errors/unreadable-file.ts'
import { isPath } from '../../../actors/vocabulary/names.ts'
import { ENGINE_STATE_BYTES_MAX } from '../../core/contract/rest-terms.ts'
import type { JobView } from '../../core/contract/views.ts'
import { decodeText } from '../../core/manifest/decode-text.ts'
import { jsonBody } from '../client/client.ts'
import { finishWrite } from '../follow-job.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

export function declareState(program: Command): void {
  const state = program.command('state').summary("read or replace a deployment's engine state")
  state.description(
    "Read or replace a deployment's engine state. Both commands require the publisher role and are audited.",
  )
  const pull = state
    .command('pull')
    .summary('print the engine state')
    .description('Print the state file as the engine wrote it. The output contains secrets.')
    .argument('<path>', 'deployment path')
    .action(async (path: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const answer = await session
        .client()
        .get<{ readonly state: string }>(`/api/v1/engine-states${checked(path)}`)
      const bytes = Buffer.from(answer.state, 'base64')
      if (process.stdout.isTTY) session.io.out(bytes.toString())
      else process.stdout.write(bytes)
    })
  addExamples(pull, {
    examples: [
      [
        'konor state pull /shop/orders-db > terraform.tfstate',
        'Download the state to edit it with Terraform',
      ],
    ],
    next: 'konor state push PATH FILE, or konor delete deployment PATH --forget.',
  })
  const push = state
    .command('push')
    .summary('replace the engine state')
    .description(
      'Replace the engine state without changing any resource. A runner first validates the new state with a plan. Approval rules apply.',
    )
    .argument('<path>', 'deployment path')
    .argument('<file>', 'state file, or - for standard input')
    .option('--wait', 'wait for the job to finish (default)')
    .option('--no-wait', 'return when central has accepted the job')
    .action(async (path: string, file: string, { wait = true }: { wait?: boolean }, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const body = jsonBody({ state: await readState(file) })
      await finishWrite(
        session,
        client,
        await client.write<JobView>('POST', `/api/v1/deployments${checked(path)}/state/push`, { body }),
        {
          wait,
        },
      )
    })
  addExamples(push, {
    examples: [
      [
        'konor state push /shop/orders-db terraform.tfstate',
        'Upload the state after terraform import or state mv',
      ],
    ],
    next: 'konor diff deployment PATH.',
  })
  addExamples(state, {
    examples: [['konor state pull /shop/orders-db > terraform.tfstate', 'Save a copy of the state']],
    next: 'konor state push PATH FILE.',
  })
}

/** Returns the file in base64. */
export async function readState(file: string): Promise<string> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  try {
    for await (const chunk of (file === '-'
      ? process.stdin
      : createReadStream(file)) as AsyncIterable<Buffer>) {
      chunks.push(chunk)
      sizeBytes += chunk.length
      if (sizeBytes > ENGINE_STATE_BYTES_MAX) break
    }
  } catch (cause) {
    throw unreadableFile(`cannot read the state in ${file}`, cause)
  }
  if (sizeBytes > ENGINE_STATE_BYTES_MAX)
    throw new KonorError('KONOR_CLI_USAGE', `${file} is larger than ${ENGINE_STATE_BYTES_MAX / 2 ** 20} MiB`)
  return asUtf8Json(Buffer.concat(chunks)).toString('base64')
}

/** PowerShell redirects `state pull` as UTF-16, which no engine reads. A state that is not JSON is left unchanged. */
function asUtf8Json(bytes: Buffer): Buffer {
  try {
    const text = decodeText(bytes)
    JSON.parse(text)
    return Buffer.from(text)
  } catch {
    return bytes
  }
}

function checked(path: string): string {
  if (isPath(path)) return path
  throw new KonorError('KONOR_CLI_USAGE', `${JSON.stringify(path)}: expected a path such as /shop/orders-db`)
}
