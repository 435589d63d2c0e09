import { Document, Scalar, visit } from 'yaml'

/**
 * Kubernetes takes some of these characters for the end of a line, so that the rest of a text would become fields, and
 * refuses the others. Argo CD passes over a file with its marker anywhere in it, and would prune the object.
 */
const TO_ESCAPE = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]|\+(?=argocd:skip-file-rendering)/g
/** Kubernetes misreads a block that begins with white space, and knows more forms of numbers than YAML does. */
const TO_QUOTE = /^\s|^[-+.\d][\w.+-]*$/

/** An object as YAML in which Kubernetes and Argo CD read every text as that text. */
export function manifestText(object: object): string {
  // Kubernetes reads YAML 1.1, in which `no` and `0644` are no texts.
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
