import process from 'node:process'

/** Whether this process runs in a Kubernetes pod. The kubelet sets this variable in every container. */
export function isInPod(): boolean {
  return (process.env['KUBERNETES_SERVICE_HOST'] ?? '') !== ''
}
