// The Role cannot read a copy of a Secret. One more Secret therefore keeps the data that an upgrade has replaced.

import { gunzipSync, gzipSync } from 'node:zlib'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Source } from './copies.ts'
import { withRequiredLabels } from './copy-labels.ts'
import { type KubeApi, MANAGER } from './kube-api.ts'
import type { NamespaceApi } from './namespace-api.ts'
import { MANAGED_BY } from './stored-copies.ts'

const DATA_BYTES_MAX = 4 * 2 ** 20

/** Stores versions of the data of one binding's Secret, by ID. */
export class ReleasedSecret {
  readonly #name: string
  readonly #namespace: NamespaceApi
  readonly #api: KubeApi

  constructor(configMap: string, namespace: NamespaceApi, api: KubeApi) {
    this.#name = `${configMap}-konor-released`
    this.#namespace = namespace
    this.#api = api
  }

  /** Returns the original with the data of that version, or undefined if the version is lost. */
  async read(original: Source, id: string): Promise<Source | undefined> {
    const text = (await this.#get())?.data?.[id]
    if (text === undefined) return undefined
    try {
      const bytes = gunzipSync(Buffer.from(text, 'base64'), { maxOutputLength: DATA_BYTES_MAX })
      return { ...original, data: JSON.parse(bytes.toString()) }
    } catch {
      // The parser's error quotes the text.
      return undefined
    }
  }

  /** Keeps exactly the versions `ids`. The original has the version `presentId`. */
  async write(original: Source, presentId: string, ids: readonly string[]): Promise<void> {
    const found = await this.#get()
    const versions = {
      ...found?.data,
      [presentId]:
        found?.data?.[presentId] ?? gzipSync(JSON.stringify(original.data ?? {})).toString('base64'),
    }
    const data = Object.fromEntries(Object.entries(versions).filter(([id]) => ids.includes(id)))
    if (
      found &&
      Object.keys(data).sort().join() ===
        Object.keys(found.data ?? {})
          .sort()
          .join()
    )
      return
    const written = found
      ? await this.#namespace.patch(found, [{ op: 'add', path: '/data', value: data }])
      : await withRequiredLabels(original.metadata.labels ?? {}, labels =>
          this.#api('POST', this.#namespace.path('Secret'), {
            metadata: { name: this.#name, labels: { ...labels, [MANAGED_BY]: MANAGER } },
            data,
          }),
        )
    if (written === undefined)
      throw new KonorError('KONOR_KUBE_UNAVAILABLE', `the Secret ${this.#name} has just changed`)
  }

  #get(): Promise<Source | undefined> {
    return this.#api('GET', this.#namespace.path('Secret', this.#name))
  }
}
