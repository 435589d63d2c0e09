/** Maximum length of a group, policy, node, key or path segment name. */
export const NAME_LENGTH_MAX = 128
/** Maximum length of a ConfigSet path. */
export const PATH_LENGTH_MAX = 1024

const NAME = /^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$/

/** A name has at most 128 lower-case letters, digits, `-`, `.` and `_`. It starts and ends with a letter or digit. */
export function isName(text: string): boolean {
  return text.length <= NAME_LENGTH_MAX && NAME.test(text)
}

/**
 * Validates a user name from an identity provider, such as `ana@example.com`. Names appear in addresses, the audit log
 * and terminals, so spaces, slashes and control characters are not allowed.
 */
export function isUserName(text: string): boolean {
  return /^[^\s/\p{C}]{1,256}$/u.test(text)
}

/** A ConfigSet path is a leading `/` and names separated by `/`, without a trailing slash. */
export function isPath(text: string): boolean {
  return text.length <= PATH_LENGTH_MAX && text.startsWith('/') && text.slice(1).split('/').every(isName)
}
