// An admission policy may require labels of the original. Other labels make tools load or prune a copy.

import { isKonorError } from '../../actors/domain/errors/konor-error.ts'

type Labels = Readonly<Record<string, string>>

const DESCRIPTIVE = /(^|\/)(team|owner|department|cost[-_]?cent(er|re)|env|environment)$/i
/** Argo CD, Flux, kapp and others prune by these labels. Sidecars and operators load by them. */
const ACTIVE =
  /^app\.kubernetes\.io\/(instance|managed-by)$|argoproj|fluxcd|k14s|applyset|addonmanager|cattle\.io|gke\.io|external-secrets|grafana|prometheus|loki|dashboard|datasource|jenkins/i

/** Calls `create` with the descriptive labels. After a refusal, it adds those that the refusal names, or else all. */
export async function withRequiredLabels<Created>(
  original: Labels,
  create: (labels: Labels) => Promise<Created>,
): Promise<Created> {
  const safe = Object.keys(original).filter(name => !ACTIVE.test(name))
  const chosen = new Set(safe.filter(name => DESCRIPTIVE.test(name)))
  for (;;) {
    try {
      return await create(Object.fromEntries(Object.entries(original).filter(([name]) => chosen.has(name))))
    } catch (thrown) {
      const rest = safe.filter(name => !chosen.has(name))
      if (!isKonorError(thrown) || thrown.code !== 'KONOR_KUBE_REFUSED' || rest.length === 0) throw thrown
      const words = new Set(thrown.message.match(/\w([\w./-]*\w)?/g))
      const named = rest.filter(name => words.has(name))
      for (const name of named.length > 0 ? named : rest) chosen.add(name)
    }
  }
}
