import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Writes an image archive with a static BusyBox into `folder`, and returns its path. With `libraries`, the image also
 * has this machine's glibc and libstdc++, which `konor run` needs. Tests pull no images.
 */
export function busyboxImage(
  folder: string,
  name: string,
  {
    entrypoint,
    libraries = false,
  }: { readonly entrypoint?: readonly string[]; readonly libraries?: boolean } = {},
): string {
  const work = mkdtempSync(join(folder, 'image-'))
  const run = (file: string, ...args: readonly string[]): string =>
    execFileSync(file, args, { cwd: work, encoding: 'utf8' })
  mkdirSync(join(work, 'bin'))
  copyFileSync('/bin/busybox', join(work, 'bin/busybox'))
  for (const applet of run('/bin/busybox', '--list').trim().split('\n'))
    if (applet !== 'busybox') symlinkSync('busybox', join(work, 'bin', applet))
  const needed = /\/\S+\/(ld-linux[\w-]*|lib(c|m|dl|rt|pthread|gcc_s|atomic|stdc\+\+))\.so\.\d+$/gm
  const paths = libraries ? [...(run('/sbin/ldconfig', '-p').match(needed) ?? []), loader(run)] : []
  run('tar', '-cf', 'layer.tar', 'bin')
  if (paths.length > 0)
    run('tar', '-rhf', 'layer.tar', '--hard-dereference', '-C', '/', ...paths.map(path => path.slice(1)))
  const digest = createHash('sha256')
    .update(readFileSync(join(work, 'layer.tar')))
    .digest('hex')
  const config = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    config: { Env: ['PATH=/bin'], Entrypoint: entrypoint },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
  }
  writeFileSync(join(work, 'config.json'), JSON.stringify(config))
  const manifest = [{ Config: 'config.json', RepoTags: [name], Layers: ['layer.tar'] }]
  writeFileSync(join(work, 'manifest.json'), JSON.stringify(manifest))
  run('tar', '-cf', 'image.tar', 'manifest.json', 'config.json', 'layer.tar')
  return join(work, 'image.tar')
}

/** The path at which programs expect the dynamic loader. */
function loader(run: (file: string, ...args: readonly string[]) => string): string {
  const [, path] = /^\s*(\/\S+ld-linux\S+) /m.exec(run('ldd', '/bin/sh')) ?? []
  if (path === undefined) throw new Error('ldd does not name the dynamic loader of /bin/sh')
  return path
}
