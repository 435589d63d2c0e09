import { Document, Scalar, visit } from 'yaml'

/**
 * Kubernetes treats some of these characters as line breaks, which would turn the rest of a string into fields, and
 * rejects the others. Argo CD skips a file that contains its marker anywhere, and would prune the object.
 */
const TO_ESCAPE = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]|\+(?=argocd:skip-file-rendering)/g
/** Kubernetes misreads a block scalar that starts with whitespace, and accepts more number formats than YAML. */
const TO_QUOTE = /^\s|^[-+.\d][\w.+-]*$/

/** Serializes an object as YAML in which Kubernetes and Argo CD read every string unchanged. */
export function manifestText(object: object): string {
  // Kubernetes reads YAML 1.1, in which `no` and `0644` are not strings.
  const document = new Document(object, { compat: 'yaml-1.1', aliasDuplicateObjects: false })
  visit(document, {
    Scalar(_, node) {
      const { value } = node
      if (typeof value === 'string' && (TO_QUOTE.test(value) || value.search(TO_ESCAPE) >= 0))
        node.type = Scalar.QUOTE_DOUBLE
    },
  })
  return document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true })
    .replaceAll(TO_ESCAPE, one => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
