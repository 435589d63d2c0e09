import { createHash } from 'node:crypto'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { KubeApi } from '../../../agent/kube-sync/kube-api.ts'
import type { Client } from '../client/client.ts'
import type { Credential, CredentialView } from './credentials.ts'
import { isRefusal } from './refusals.ts'
import { invalidSetup } from './setup-plan.ts'

const OPTIONS = 'konorkestra/options'
const STORED_AT = 'konorkestra/stored-at'
/** The IDs of this credential and of its predecessors that were still valid. */
const ISSUED = 'konorkestra/issued'
/** More than the fifth at which central raises `expiring-token`. */
const RENEW_AT_SHARE_LEFT = 1 / 3
/** Longer than a kubelet needs to update a mounted Secret. */
const OVERLAP_MS = 10 * 60_000
/** Each credential that was revoked within a day can use up one seed. */
const SEEDS_MAX = 32

export interface SetupPorts {
  readonly client: Client
  readonly api: KubeApi
  readonly nowMs: number
  print(line: string): void
}

/** Makes a Secret hold a valid credential, and returns it. A later run revokes the one that it replaces. */
export async function keepSecret(ports: SetupPorts, credential: Credential): Promise<string> {
  const { client, api, nowMs, print } = ports
  const { kind, namespace, secret } = credential
  const path = `/api/v1/namespaces/${namespace}/secrets/${secret}`
  const stored = await api('GET', path)
  const annotations = stored?.metadata.annotations ?? {}
  if (stored !== undefined && annotations[OPTIONS] === undefined)
    throw invalidSetup(
      'the Secret exists, and konor kube-setup did not create it',
      'Delete that Secret, or choose another name in the values.',
    )
  const { data } = (stored ?? {}) as { readonly data?: Readonly<Record<string, string>> }
  const text = Buffer.from(data?.[kind] ?? '', 'base64').toString()
  const id = await credential.idOf(text)
  const usable = await listUsable(client, credential)
  const current = usable.find(view => view.id === id)
  const issued = annotations[ISSUED]?.split(',') ?? []
  const own = usable.filter(view => issued.includes(view.id) || credential.owns(view)).map(view => view.id)
  const options = JSON.stringify(credential.options)

  if (current !== undefined && annotations[OPTIONS] === options && !isDue(current, nowMs)) {
    print(`secret ${namespace}/${secret} has ${kind}/${current.id}`)
    if (!(nowMs - Date.parse(annotations[STORED_AT] ?? '') > OVERLAP_MS)) return text
    for (const old of own.filter(one => one !== id)) {
      await client.write('DELETE', `/api/v1/${kind}s/${encodeURIComponent(old)}`)
      print(`revoked ${kind}/${old}, which it replaces`)
    }
    return text
  }

  const renewed = annotations[OPTIONS] === options ? current : undefined
  const created = await createUsable(ports, credential, [path, options, annotations[ISSUED] ?? ''], renewed)
  const metadata = {
    name: secret,
    labels: { 'app.kubernetes.io/managed-by': 'konor-kube-setup' },
    annotations: {
      [OPTIONS]: options,
      [STORED_AT]: new Date(nowMs).toISOString(),
      [ISSUED]: [...new Set([created.id, ...own])].join(),
    },
  }
  const content = { [kind]: Buffer.from(created.text).toString('base64') }
  const body = { apiVersion: 'v1', kind: 'Secret', metadata, data: content }
  if ((await api('PATCH', `${path}?fieldManager=konor-kube-setup&force=true`, body)) === undefined)
    throw new KonorError(
      'KONOR_KUBE_UNAVAILABLE',
      `the namespace ${namespace} is missing, or the Secret changed`,
    )
  print(`secret ${namespace}/${secret} now has ${kind}/${created.id}`)
  return created.text
}

/**
 * The seeds depend only on what the Secret held. A concurrent run, or the run after a crash, therefore gets the same
 * credential instead of a second one.
 */
async function createUsable(
  { client, nowMs }: SetupPorts,
  credential: Credential,
  origin: readonly string[],
  renewed: CredentialView | undefined,
): Promise<{ readonly id: string; readonly text: string }> {
  let failure: unknown = invalidSetup(`each new ${credential.kind} is revoked or about to expire`)
  for (let attempt = 0; attempt < SEEDS_MAX; attempt++) {
    const seed = createHash('sha256')
      .update(JSON.stringify([origin, attempt]))
      .digest('hex')
    try {
      const created = await credential.create(seed, renewed)
      const view = (await listUsable(client, credential)).find(({ id }) => id === created.id)
      if (view !== undefined && !isDue(view, nowMs)) return created
    } catch (error) {
      // The seed's credential is gone, or central has forgotten the seed and the key's name is taken.
      if (!isRefusal(error, 'KONOR_ENGINE_NOT_FOUND', 'KONOR_ENGINE_NOT_POSSIBLE')) throw error
      failure = error
    }
  }
  throw failure
}

/** A used-up token counts, because a new one would bypass its `uses`. */
async function listUsable(client: Client, { kind }: Credential): Promise<readonly CredentialView[]> {
  const views = await client.list<CredentialView>(`/api/v1/${kind}s`)
  return views.filter(({ state }) => state === 'active' || state === 'exhausted')
}

function isDue({ createdAt, expiresAt }: CredentialView, nowMs: number): boolean {
  if (createdAt === undefined || expiresAt === undefined) return false
  const endMs = Date.parse(expiresAt)
  return endMs - nowMs < (endMs - Date.parse(createdAt)) * RENEW_AT_SHARE_LEFT
}
