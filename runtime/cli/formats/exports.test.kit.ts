/** The keys are as `consul kv export` printed them. */
export const CONSUL_EXPORT = JSON.stringify(
  [
    { key: 'config/App,dev/data', flags: 0, value: 'YTogMQ==' },
    { key: 'shop/', flags: 0, value: '' },
    { key: 'shop/db', flags: 0, value: 'cmVwbGljYQ==' },
    { key: 'shop/db/password', flags: 0, value: 'aHVudGVyMmh1bnRlcjI=' },
    { key: 'shop/db/port', flags: 0, value: 'NTQzMg==' },
    { key: 'shop/empty', flags: 0, value: '' },
    { key: 'shop/logo', flags: 0, value: 'iVBORw0KGgoA/w==' },
    { key: 'shop/motd', flags: 42, value: 'Z3LDvMOfIDxkaWNoPgp6d2Vp' },
    { key: 'shop/version', flags: 0, value: 'MS4xMA==' },
    { key: 'top', flags: 0, value: 'MQ==' },
  ],
  null,
  '\t',
)

/** A ConfigMap in the form that `kubectl` prints, and a list with objects that are not imported. */
export const CONFIG_MAPS = `apiVersion: v1
binaryData:
  logo.png: iVBORwD/
data:
  DEBUG: "no"
  PORT: "8080"
  n.conf: |
    a {
     b;
    }
kind: ConfigMap
metadata:
  name: proxy
  namespace: web
---
apiVersion: v1
kind: List
items:
  - { kind: ConfigMap, metadata: { name: kube-root-ca.crt, namespace: web }, data: { ca.crt: x } }
  - { kind: Secret, metadata: { name: keys, namespace: web }, data: { a: YQ== } }
  - { kind: ConfigMap, metadata: { name: mail, namespace: web }, data: { host: mx } }
`
