/** Whether an argument of `--resolve` handles `vault://` references. */
export function usesVault({ resolve = [] }: { readonly resolve?: readonly string[] }): boolean {
  return resolve.some(text => /^vault(?:=|$)/i.test(text))
}

/** Programs and hooks do not get the token, which can usually read more than their own secrets. */
export function withoutVaultToken(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { VAULT_TOKEN: _token, VAULT_TOKEN_FILE: _file, ...rest } = environment
  return rest
}
