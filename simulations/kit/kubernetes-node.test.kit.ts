// A single-node Kubernetes cluster that runs real pods. For tests only: the kubelet and etcd require no credentials.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from './child-program.test.kit.ts'
import { busyboxImage } from './container-images.test.kit.ts'
import { type Flags, flagsOf, missingForKubernetes, startApiServer } from './kubernetes-api.test.kit.ts'
import { isolateNode, NODE_NETWORK } from './node-namespaces.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import { findProgram } from './system-program.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

const PROGRAMS = 'kubelet kube-scheduler kube-proxy coredns containerd ctr runc iptables ip nsenter'.split(
  ' ',
)
const FILES = ['/bin/busybox', '/usr/lib/cni/bridge']
const START_TIMEOUT_MS = 300_000
/** A volume is never reused, so this must cover the claims of all tests on one node. */
const VOLUMES = 32
const { address, pods, services } = NODE_NETWORK

export interface KubernetesNode {
  /**
   * Runs an `sh` command in a temporary directory on the node, where `kubectl`, `helm` and `ctr` are configured.
   * Returns standard output, and throws on a nonzero exit code.
   */
  shell(line: string, input?: string): Promise<string>
}

/** Why this machine cannot run a node; undefined if it can. */
export function missingForKubernetesNode(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'The tests with pods need root on Linux.'
  if (!existsSync('/sys/fs/cgroup/memory')) return 'The tests with pods need cgroup v1.'
  const missing = [...PROGRAMS.filter(name => !findProgram(name)), ...FILES.filter(file => !existsSync(file))]
  if (missing.length === 0) return missingForKubernetes()
  return `The tests with pods need ${missing.join(', ')}: docs/CONTRIBUTING.md explains how to install them.`
}

/** Resolves when a pod has reached a Service by name. The node has the image `busybox:1.37` and local volumes. */
export async function startKubernetesNode(t: TeardownContext): Promise<KubernetesNode> {
  const folder = tempDir(t)
  const [enter, ...prefix] = await isolateNode(t, folder)
  const env = {
    ...Object.fromEntries(
      Object.keys(process.env)
        .filter(name => /_proxy$/i.test(name))
        .map(name => [name, undefined]),
    ),
    PATH: `${process.env['PATH']}:/usr/sbin:/sbin`,
    HOME: folder,
    KUBECONFIG: join(folder, 'kubeconfig'),
    CONTAINERD_NAMESPACE: 'k8s.io',
  }
  const daemons: ChildProgram[] = []
  const start = (name: string, flags: Flags): ChildProgram => {
    const daemon = new ChildProgram(t, enter, [...prefix, name, ...flagsOf(flags)], { env })
    daemons.push(daemon)
    return daemon
  }
  const shell: KubernetesNode['shell'] = async (line, input = '') => {
    const child = new ChildProgram(t, enter, [...prefix, 'sh', '-ec', line], { env })
    child.write(input)
    child.endInput()
    if ((await child.exited).code !== 0) throw new Error(`${line}\n${child.stdout}${child.stderr}`)
    return child.stdout
  }
  const until = (line: string) =>
    pollUntil(`\`${line}\` succeeds`, () => shell(`${line} || { sleep 1; false; }`), {
      timeoutMs: START_TIMEOUT_MS,
      onTimeout: () => daemons.map(daemon => daemon.describe().slice(-2_000)).join('\n\n'),
    })

  writeConfiguration(folder)
  start('containerd', { config: 'containerd.toml' })
  const { kubeconfig } = await startApiServer(folder, start, {
    address,
    flags: {
      'service-cluster-ip-range': services,
      'kubelet-preferred-address-types': 'InternalIP',
      'authorization-mode': 'RBAC',
    },
  })
  await until('ctr version')
  const pause = { entrypoint: ['sh', '-c', 'trap exit TERM; sleep inf & wait'] }
  for (const image of [busyboxImage(folder, 'busybox:1.37'), busyboxImage(folder, 'pause:1', pause)])
    await shell(`ctr images import ${image}`)
  await until('kubectl get --raw /readyz')
  const controllerFlags = { kubeconfig, 'secure-port': 0, 'leader-elect': 'false' }
  start('kube-controller-manager', {
    ...controllerFlags,
    'root-ca-file': join(folder, 'certs/apiserver.crt'),
    'flex-volume-plugin-dir': '/var/lib/kubelet/volume-plugins',
  })
  start('kube-scheduler', controllerFlags)
  start('kubelet', { kubeconfig, config: 'kubelet.json', 'node-ip': address })
  start('kube-proxy', { kubeconfig, 'cluster-cidr': pods, 'conntrack-max-per-core': 0 })
  start('coredns', { conf: 'Corefile' })
  await shell(
    'kubectl create -f -',
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: storage(folder) }),
  )
  await until('kubectl get serviceaccount default')
  await shell(
    'kubectl run first --image=busybox:1.37 --restart=OnFailure -- nc -w 5 kubernetes.default.svc 443 -e true',
  )
  await until("kubectl wait pod/first --for=jsonpath='{.status.phase}=Succeeded' --timeout=5s")
  await shell('kubectl delete pod first')
  return { shell }
}

function writeConfiguration(folder: string): void {
  mkdirSync(join(folder, 'cni'))
  const ipam = { type: 'host-local', subnet: pods, gateway: address, routes: [{ dst: services }] }
  const bridge = { type: 'bridge', bridge: 'cni0', hairpinMode: true, ipam }
  const files = {
    'cni/10-bridge.conflist': JSON.stringify({ cniVersion: '0.4.0', name: 'pods', plugins: [bridge] }),
    'containerd.toml': `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
restrict_oom_score_adj = true # a negative score needs CAP_SYS_RESOURCE
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "${folder}/cni" }
`,
    'kubelet.json': JSON.stringify({
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: 'AlwaysAllow' },
      containerRuntimeEndpoint: 'unix:///run/containerd/containerd.sock',
      cgroupDriver: 'cgroupfs',
      clusterDNS: [address],
      clusterDomain: 'cluster.local',
      resolvConf: '',
      failSwapOn: false,
      failCgroupV1: false,
      oomScoreAdj: 0,
      imageGCHighThresholdPercent: 100,
      evictionHard: { 'nodefs.available': '100Mi' },
      volumePluginDir: '/var/lib/kubelet/volume-plugins',
    }),
    Corefile: `.:53 {
  bind ${address}
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${folder}/kubeconfig test
  }
}
`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
}

/** There is no provisioner. Each claim of the default class binds one of these local volumes. */
function storage(folder: string): readonly object[] {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const anyNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }
  const volumes = Array.from({ length: VOLUMES }, (_, index) => {
    mkdirSync(join(folder, `lib/volume-${index}`))
    const spec = {
      storageClassName: 'local',
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: `/var/lib/volume-${index}` },
      nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
    }
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: `local-${index}` }, spec }
  })
  const metadata = { name: 'local', annotations }
  const provisioner = 'kubernetes.io/no-provisioner'
  return [{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, provisioner }, ...volumes]
}
