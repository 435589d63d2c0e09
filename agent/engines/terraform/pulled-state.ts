// Reads the state as `state pull` prints it. That command decrypts an encrypted state.

export interface State {
  readonly resources?: readonly {
    readonly module?: string
    readonly mode: string
    readonly type: string
    readonly name: string
    readonly instances: readonly {
      readonly index_key?: string | number
      readonly attributes?: Readonly<Record<string, unknown>>
      readonly sensitive_attributes?: readonly (readonly { readonly value: string | { value: string } }[])[]
    }[]
  }[]
}

export function secretsIn({ resources = [] }: State): readonly unknown[] {
  return resources.flatMap(({ instances }) =>
    instances.flatMap(({ attributes, sensitive_attributes: paths = [] }) =>
      paths.map(steps =>
        steps.reduce<unknown>(
          (at, { value }) => Reflect.get(Object(at), typeof value === 'string' ? value : value.value),
          attributes,
        ),
      ),
    ),
  )
}

export function addressesIn({ resources = [] }: State): readonly string[] {
  return resources.flatMap(({ module, mode, type, name, instances }) => {
    const address = [module, mode === 'data' && 'data', type, name].filter(Boolean).join('.')
    return instances.map(({ index_key: key }) =>
      key === undefined ? address : `${address}[${JSON.stringify(key)}]`,
    )
  })
}
