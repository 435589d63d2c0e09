import { webhookUrl } from '../../../lib/webhook/webhook.ts'

/** These names resolve only inside a Kubernetes cluster. */
const KUBERNETES_SERVICE = /^([a-z\d-]+\.){2,3}svc(\.cluster\.local\.?)?$/

/** Reads the fields of one receiver. No error quotes a value, because any value may be a secret. */
export interface ReceiverFields {
  readonly values: Readonly<Record<string, unknown>>
  /** Rejects the receivers file. */
  refuse(why: string): never
  /** Reads a file that a field refers to. */
  readFile(file: string): string
}

export function textField({ values, refuse }: ReceiverFields, field: string, fallback?: string): string {
  const { [field]: value = fallback } = values
  return typeof value === 'string' && value !== '' ? value : refuse(`${field} is missing or is not a string`)
}

export function choiceField<const Choice>(
  { values, refuse }: ReceiverFields,
  field: string,
  choices: readonly Choice[],
  fallback?: Choice,
): Choice {
  const { [field]: value = fallback } = values
  return choices.find(one => one === value) ?? refuse(`${field}: expected one of ${choices.join(', ')}`)
}

export function urlField(fields: ReceiverFields, fallback?: string): URL {
  const url = webhookUrl(textField(fields, 'url', fallback), host => KUBERNETES_SERVICE.test(host))
  return typeof url === 'string'
    ? fields.refuse(
        'url: expected https://HOST/PATH without credentials, or http on this machine or to SERVICE.NAMESPACE.svc',
      )
    : url
}
