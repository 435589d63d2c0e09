import { createReadStream } from 'node:fs'
import process from 'node:process'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import { ENGINE_STATE_BYTES_MAX } from '../../core/contract/rest-terms.ts'
import { decodeText } from '../../core/manifest/decode-text.ts'
import type { CliCommand } from '../cli-command.ts'
import { checkedPath, usageError } from '../arguments.ts'
import { submitJob } from '../follow-job.ts'

export function declareState(program: CliCommand): void {
  const state = program
    .command('state')
    .summary("read or replace a deployment's engine state")
    .description(
      "Read or replace a deployment's engine state. Both commands require the publisher role and are audited.",
    )
    .example('konor state pull /shop/orders-db > terraform.tfstate', 'Save a copy of the state')
    .next('konor state push PATH FILE.')
  state
    .command('pull')
    .summary('print the engine state')
    .description('Print the state file as the engine wrote it. The output contains secrets.')
    .argument('<path>', 'deployment path')
    .example(
      'konor state pull /shop/orders-db > terraform.tfstate',
      'Download the state to edit it with Terraform',
    )
    .next('konor state push PATH FILE, or konor delete deployment PATH --forget.')
    .run(async (session, path: string) => {
      const answer = await session
        .client()
        .get<{ readonly state: string }>(`/api/v1/engine-states${checkedPath(path)}`)
      const bytes = Buffer.from(answer.state, 'base64')
      if (process.stdout.isTTY) session.io.out(bytes.toString())
      else process.stdout.write(bytes)
    })
  state
    .command('push')
    .summary('replace the engine state')
    .description(
      'Replace the engine state without changing any resource. A runner first validates the new state with a plan. Approval rules apply.',
    )
    .argument('<path>', 'deployment path')
    .argument('<file>', 'state file, or - for standard input')
    .option('--wait', 'wait for the job to finish (default)')
    .option('--no-wait', 'return when central has accepted the job')
    .example(
      'konor state push /shop/orders-db terraform.tfstate',
      'Upload the state after terraform import or state mv',
    )
    .next('konor diff deployment PATH.')
    .run(async (session, path: string, file: string, { wait = true }: { wait?: boolean }) => {
      const state = await readState(file)
      await submitJob(session, `/api/v1/deployments${checkedPath(path)}/state/push`, { state }, { wait })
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
    throw usageError(`${file} is larger than ${ENGINE_STATE_BYTES_MAX / 2 ** 20} MiB`)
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
