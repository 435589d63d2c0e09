const HEADER = /^# Written by Konorkestra for (\S+)\r?\n/

/** Returns the content of a file that a runner commits for the deployment at `path`. */
export function deliveredText(path: string, yaml: string): string {
  return `# Written by Konorkestra for ${path}\n${yaml}`
}

/** Returns the deployment path from a file's header. */
export function deploymentPathInHeader(text: string): string | undefined {
  return HEADER.exec(text)?.[1]
}
