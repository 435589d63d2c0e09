import { existsSync, readFileSync } from 'node:fs'
import { arch, hostname, platform, release } from 'node:os'

/** Maximum number of characters to read from each system file. */
const SIGNAL_LENGTH_MAX = 4_096

/**
 * Describes this machine with short strings, for display and for labels that select nodes. Uses only local
 * information.
 */
export function platformFacts(): Readonly<Record<string, string>> {
  return {
    os: platform(),
    osVersion: release(),
    arch: arch(),
    node: process.versions.node,
    hostname: hostname(),
    ...classifyPlatform(readSignals(process.env)),
  }
}

function readSignals(environment: Readonly<Record<string, string | undefined>>): PlatformSignals {
  const dmi: Partial<Record<DmiName, string>> = {}
  for (const name of DMI_NAMES) {
    const value = readSignal(`/sys/class/dmi/id/${name}`)
    if (value !== undefined && value !== '') dmi[name] = value
  }
  const cpu = readSignal('/proc/cpuinfo')
  const flags = /^flags\s*:.*$/m.exec(cpu ?? '')?.[0]
  const type = readSignal('/sys/hypervisor/type')
  const { container } = environment
  return {
    dmi,
    ...(type === undefined ? {} : { hypervisorType: type }),
    ...(flags === undefined ? {} : { isVirtualCpu: /\bhypervisor\b/.test(flags) }),
    cgroup: readSignal('/proc/1/cgroup') ?? readSignal('/proc/self/cgroup') ?? '',
    hasDockerEnv: existsSync('/.dockerenv'),
    hasContainerEnv: existsSync('/run/.containerenv'),
    ...(container === undefined ? {} : { container }),
    isKubernetes: environment['KUBERNETES_SERVICE_HOST'] !== undefined,
  }
}

/** Returns `undefined` if the file is missing or unreadable. For example, only root can read `product_uuid`. */
function readSignal(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').slice(0, SIGNAL_LENGTH_MAX).trim()
  } catch {
    return undefined
  }
}

/** Platform signals that are available without network access. An unreadable signal is absent. */
export interface PlatformSignals {
  /** Firmware strings from `/sys/class/dmi/id/NAME`. A virtual machine gets them from its hypervisor. */
  readonly dmi: Readonly<Partial<Record<DmiName, string>>>
  /** `/sys/hypervisor/type`. */
  readonly hypervisorType?: string
  /** Whether the CPU has the `hypervisor` flag. Undefined if the flags are unreadable. */
  readonly isVirtualCpu?: boolean
  /** `/proc/1/cgroup`, or `/proc/self/cgroup` as a fallback. */
  readonly cgroup: string
  readonly hasDockerEnv: boolean
  readonly hasContainerEnv: boolean
  /** From the environment variables `container` and `KUBERNETES_SERVICE_HOST`. */
  readonly container?: string
  readonly isKubernetes: boolean
}

const DMI_NAMES = [
  'sys_vendor',
  'product_name',
  'product_version',
  'product_uuid',
  'bios_vendor',
  'bios_version',
  'board_vendor',
  'board_asset_tag',
  'chassis_vendor',
  'chassis_asset_tag',
] as const
export type DmiName = (typeof DMI_NAMES)[number]

export interface Platform {
  /** Where the machine runs, as far as the signals show. */
  readonly kind: 'cloud' | 'on-premises' | 'unknown'
  /** `aws`, `gcp`, … in a cloud. Otherwise the hypervisor, `bare-metal` or `unknown`. */
  readonly provider: string
  /** `kvm`, `vmware`, `hyper-v`, `xen`, …; `none` on bare metal; `unknown`. */
  readonly virtualization: string
  /** `docker`, `kubernetes`, `podman`, `lxc`, … or `none`. */
  readonly container: string
}

/** Azure's asset tag. Without it, a Hyper-V machine could be running anywhere. */
const AZURE_TAG = '7783-7084-3265-9085-8269-3286-77'

interface PlatformRule {
  readonly provider: string
  readonly matches: (dmi: PlatformSignals['dmi'], signals: PlatformSignals) => boolean
}

const dmiMatches = (pattern: RegExp, ...names: readonly DmiName[]): PlatformRule['matches'] => {
  return dmi => names.some(name => pattern.test(dmi[name] ?? ''))
}

/** Order matters: named providers come before generic platforms such as OpenStack. */
const CLOUDS: readonly PlatformRule[] = [
  {
    provider: 'aws',
    matches: dmiMatches(/^amazon ec2|amazon$/i, 'sys_vendor', 'bios_vendor', 'bios_version'),
  },
  { provider: 'aws', matches: dmi => isXenOfEc2(dmi.product_uuid) && /^xen$/i.test(dmi.sys_vendor ?? '') },
  { provider: 'gcp', matches: dmiMatches(/^google compute engine$/i, 'product_name') },
  { provider: 'azure', matches: dmi => dmi.chassis_asset_tag === AZURE_TAG },
  { provider: 'digitalocean', matches: dmiMatches(/^digitalocean$/i, 'sys_vendor') },
  { provider: 'hetzner', matches: dmi => /^hetzner/i.test(dmi.sys_vendor ?? '') && !isMetal(dmi) },
  { provider: 'ovh', matches: dmiMatches(/^ovh/i, 'sys_vendor', 'chassis_asset_tag') },
  { provider: 'oracle', matches: dmiMatches(/^oraclecloud\.com$/i, 'chassis_asset_tag') },
  { provider: 'alibaba', matches: dmiMatches(/^alibaba cloud/i, 'sys_vendor', 'product_name') },
  { provider: 'scaleway', matches: dmiMatches(/^scaleway$/i, 'sys_vendor') },
  { provider: 'vultr', matches: dmiMatches(/^vultr$/i, 'sys_vendor') },
  { provider: 'linode', matches: dmiMatches(/^(linode|akamai)/i, 'sys_vendor') },
  { provider: 'upcloud', matches: dmiMatches(/^upcloud$/i, 'sys_vendor') },
  { provider: 'exoscale', matches: dmiMatches(/^exoscale/i, 'sys_vendor', 'product_name') },
  {
    provider: 'openstack',
    matches: dmiMatches(
      /^openstack |^opentelekomcloud$|^huaweicloud$/i,
      'sys_vendor',
      'product_name',
      'chassis_asset_tag',
    ),
  },
]

const QEMU_NAMES = ['sys_vendor', 'product_name', 'bios_vendor'] as const

/** Self-hosted hypervisors. Plain QEMU or KVM may be rented or owned, so its kind is `unknown`. */
const HYPERVISORS: readonly (PlatformRule & { readonly kind: Platform['kind'] })[] = [
  { provider: 'vmware', kind: 'on-premises', matches: dmiMatches(/^vmware/i, 'sys_vendor', 'product_name') },
  { provider: 'hyper-v', kind: 'on-premises', matches: dmi => isHyperV(dmi) },
  {
    provider: 'virtualbox',
    kind: 'on-premises',
    matches: dmiMatches(/^(innotek|virtualbox)/i, 'sys_vendor', 'product_name'),
  },
  {
    provider: 'parallels',
    kind: 'on-premises',
    matches: dmiMatches(/^parallels/i, 'sys_vendor', 'product_name'),
  },
  { provider: 'nutanix', kind: 'on-premises', matches: dmiMatches(/^nutanix$/i, 'sys_vendor') },
  {
    provider: 'proxmox',
    kind: 'on-premises',
    matches: dmiMatches(/proxmox/i, 'bios_vendor', 'bios_version'),
  },
  { provider: 'xen', kind: 'unknown', matches: (dmi, signals) => isXen(dmi, signals) },
  {
    provider: 'kvm',
    kind: 'unknown',
    matches: dmiMatches(/^(qemu|kvm|red hat|ovirt|bochs|seabios)/i, ...QEMU_NAMES),
  },
]

/**
 * Classifies a machine from its signals. Pure. It uses the values that vendors document and that cloud-init and
 * systemd-detect-virt check. Without a matching signal, it returns `unknown` instead of guessing.
 */
export function classifyPlatform(signals: PlatformSignals): Platform {
  const container = containerOf(signals)
  const { dmi } = signals
  const cloud = CLOUDS.find(rule => rule.matches(dmi, signals))
  const hypervisor = HYPERVISORS.find(rule => rule.matches(dmi, signals))
  if (cloud !== undefined)
    return {
      kind: 'cloud',
      provider: cloud.provider,
      virtualization: virtualizationOf(signals, hypervisor),
      container,
    }
  if (hypervisor !== undefined) {
    const { kind, provider } = hypervisor
    return { kind, provider, virtualization: provider, container }
  }
  const isMachine = (dmi.sys_vendor ?? dmi.board_vendor ?? '') !== ''
  if (isMachine && signals.isVirtualCpu === false)
    return { kind: 'on-premises', provider: 'bare-metal', virtualization: 'none', container }
  return {
    kind: 'unknown',
    provider: 'unknown',
    virtualization: virtualizationOf(signals, undefined),
    container,
  }
}

function virtualizationOf(signals: PlatformSignals, hypervisor: PlatformRule | undefined): string {
  if (hypervisor !== undefined) return hypervisor.provider
  if (isXen(signals.dmi, signals)) return 'xen'
  if (signals.dmi.chassis_asset_tag === AZURE_TAG) return 'hyper-v'
  // Named clouds run KVM or a hypervisor that does not identify itself.
  return signals.isVirtualCpu === false ? 'none' : 'unknown'
}

function isHyperV(dmi: PlatformSignals['dmi']): boolean {
  return (
    /^microsoft corporation$/i.test(dmi.sys_vendor ?? '') && /^virtual machine$/i.test(dmi.product_name ?? '')
  )
}

function isXen(dmi: PlatformSignals['dmi'], { hypervisorType }: PlatformSignals): boolean {
  return hypervisorType === 'xen' || /^xen/i.test(dmi.sys_vendor ?? '')
}

/** A pre-Nitro EC2 instance has a UUID that starts with `ec2`, in either byte order. */
function isXenOfEc2(uuid: string | undefined): boolean {
  return /^(ec2|[0-9a-f]{4}2[0-9a-f]ec-)/i.test(uuid ?? '')
}

function isMetal({ product_name: product }: PlatformSignals['dmi']): boolean {
  return product !== undefined && !/vserver/i.test(product)
}

function containerOf(signals: PlatformSignals): string {
  if (signals.isKubernetes || /kubepods/.test(signals.cgroup)) return 'kubernetes'
  if (signals.hasDockerEnv || /\/docker[/-]/.test(signals.cgroup)) return 'docker'
  if (signals.hasContainerEnv || /libpod/.test(signals.cgroup)) return 'podman'
  if (/\/lxc[./]/.test(signals.cgroup)) return 'lxc'
  if (/containerd/.test(signals.cgroup)) return 'containerd'
  return signals.container === undefined || signals.container === '' ? 'none' : signals.container.slice(0, 32)
}
