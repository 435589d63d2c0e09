import type { Clock } from '../clock.ts'
import type { Logger } from '../logger.ts'
import { readBodyText } from '../../io/http-response.ts'

/** Total timeout for all requests. It limits the delay on a machine that only appears to be in a cloud. */
const METADATA_TIMEOUT_MS = 1_000
/** Maximum size of one response. */
const METADATA_BYTES_MAX = 65_536
const FACT_LENGTH_MAX = 64
const LINK_LOCAL = 'http://169.254.169.254'

export interface CloudMetadataOptions {
  /** The cloud provider according to the firmware. No request is sent for an unknown provider. */
  readonly provider: string
  readonly clock: Clock
  readonly logger: Logger
  /** Defaults to the link-local metadata address. */
  readonly base?: string
}

type MetadataRequest = (
  path: string,
  headers?: Readonly<Record<string, string>>,
  method?: string,
) => Promise<string>
type Facts = Readonly<Record<string, unknown>>

/** For each provider, queries its documented endpoints and extracts region, zone and instance type. */
const CLOUDS: Readonly<Record<string, (request: MetadataRequest) => Promise<Facts>>> = {
  async aws(request) {
    // IMDSv2 requires a session token, which protects against open proxies.
    const token = await request('/latest/api/token', { 'x-aws-ec2-metadata-token-ttl-seconds': '60' }, 'PUT')
    const headers = { 'x-aws-ec2-metadata-token': token }
    const document = fieldsIn(await request('/latest/dynamic/instance-identity/document', headers))
    return {
      region: document['region'],
      zone: document['availabilityZone'],
      instanceType: document['instanceType'],
    }
  },
  async gcp(request) {
    const headers = { 'metadata-flavor': 'Google' }
    const zone = lastSegment(await request('/computeMetadata/v1/instance/zone', headers))
    const instanceType = lastSegment(await request('/computeMetadata/v1/instance/machine-type', headers))
    return { region: zone.replace(/-[a-z]$/, ''), zone, instanceType }
  },
  async azure(request) {
    const path = '/metadata/instance/compute?api-version=2021-02-01'
    const { location, zone, vmSize } = fieldsIn(await request(path, { metadata: 'true' }))
    return { region: location, zone, instanceType: vmSize }
  },
  async digitalocean(request) {
    return { region: await request('/metadata/v1/region') }
  },
  async hetzner(request) {
    return {
      region: await request('/hetzner/v1/metadata/region'),
      zone: await request('/hetzner/v1/metadata/availability-zone'),
    }
  },
  openstack: readOpenStack,
  ovh: readOpenStack,
}

/**
 * Returns region, zone and instance type from the cloud's metadata service. Returns an empty object for an unknown
 * provider or on timeout. Never throws.
 */
export async function readCloudMetadata(
  options: CloudMetadataOptions,
): Promise<Readonly<Record<string, string>>> {
  const { provider, clock, logger, base = LINK_LOCAL } = options
  const cloud = Object.hasOwn(CLOUDS, provider) ? CLOUDS[provider] : undefined
  if (cloud === undefined) return {}
  const timeout = new AbortController()
  const cancel = clock.startTimer(METADATA_TIMEOUT_MS, () => timeout.abort())
  const request: MetadataRequest = async (path, headers = {}, method = 'GET') => {
    const response = await fetch(`${base}${path}`, {
      method,
      headers,
      redirect: 'error',
      signal: timeout.signal,
    })
    if (!response.ok) throw new Error(`the metadata service returned ${response.status} for ${path}`)
    const text = await readBodyText(response, METADATA_BYTES_MAX)
    if (text === undefined) throw new Error("the metadata service's response is too large")
    return text.trim()
  }
  try {
    return printableFields(await cloud(request))
  } catch (err) {
    logger.warn(
      { err, provider },
      'cloud metadata service did not respond; continuing without cloud metadata',
    )
    return {}
  } finally {
    cancel()
  }
}

async function readOpenStack(request: MetadataRequest): Promise<Facts> {
  return { zone: fieldsIn(await request('/openstack/latest/meta_data.json'))['availability_zone'] }
}

function fieldsIn(text: string): Facts {
  const value: unknown = JSON.parse(text)
  return typeof value === 'object' && value !== null ? (value as Facts) : {}
}

/** Returns the last segment of a path such as `projects/1/zones/europe-west1-b`. */
function lastSegment(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** Retains only short printable strings, because they become labels and table columns. */
function printableFields(facts: Facts): Record<string, string> {
  const texts: Record<string, string> = {}
  for (const [name, value] of Object.entries(facts))
    if (typeof value === 'string' && /^[\x21-\x7e]+$/.test(value))
      texts[name] = value.slice(0, FACT_LENGTH_MAX)
  return texts
}
