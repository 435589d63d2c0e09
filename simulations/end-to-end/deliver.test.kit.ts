import type { ExecutionContext } from 'ava'
import type { DeliveryOptions } from '../../actors/domain/delivery.ts'
import { teamRepository } from '../../agent/engines/deliver/repository.test.kit.ts'
import { namesOf } from '../../agent/engines/kubernetes/objects.ts'
import { DB, startPlatform } from './platform.test.kit.ts'

export const { name: NAME, namespace: HOME } = namesOf(DB)
export const FILE = `staging/${NAME}/configmap_${NAME}.yaml`
/** With the size `stuck` a sync never ends, with `refused` it fails, and with `sick` the Application is Degraded. */
export const CHART = {
  'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
  'web/templates/all.yaml': `apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  {{ if eq .Values.size "stuck" }}annotations: { argocd.argoproj.io/hook: PreSync }{{ end }}
  {{ if eq .Values.size "refused" }}labels: { zone: no room }{{ end }}
data: { size: {{ if eq .Values.size "random" }}{{ randAlpha 12 }}{{ else }}{{ quote .Values.size }}{{ end }} }
{{ if .Values.extra }}
---
apiVersion: v1
kind: {{ .Values.extra }}
metadata: { name: extra }
data: { a: aHVudGVyMg== }
{{ end }}`,
}

/** Starts a real central and runner, the offer `web` that delivers a chart, and its target repository. */
export async function startDelivery(t: ExecutionContext, argocd = true, more: Partial<DeliveryOptions> = {}) {
  const platform = await startPlatform(t, 'helm')
  const { apply, ask, until, deployment, rolloutAction: steer, inState } = platform
  const repository = teamRepository(t)
  await apply('Source', { name: 'team' }, { url: repository.url, target: true })
  const outputs = argocd ? { outputs: { size: 'ConfigMap/{name}#size' } } : {}
  const engines = [
    {
      helm: 'web',
      runners: 'runners',
      deliver: { git: 'team', path: 'staging/{name}', argocd, ...more },
      ...outputs,
    },
  ]
  await apply(
    'Offer',
    { name: 'web' },
    { form: { properties: { size: {}, extra: {} } }, engines, files: CHART },
  )
  const send = (route: string) => (size: string, extra?: string) =>
    apply('Deployment', { path: DB }, { uses: 'web', with: { size, extra } }, undefined, route)
  const isGone = () => until('it is gone', deployment, ({ status }) => status === 404)
  return {
    ...platform,
    repository,
    isGone,
    first: await platform.runner('r1', 'runners'),
    order: send('apply'),
    diff: send('diff'),
    waitsFor: (pattern: RegExp) =>
      until(`it waits for ${pattern}`, deployment, ({ waitsFor = '' }) => pattern.test(waitsFor)),
    async remove() {
      await ask('DELETE', `deployments${DB}`)
      await inState('paused')
      await steer('promote')
    },
  }
}
