import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Writes an image archive with only a static BusyBox into `folder`, and returns its path. Tests pull no images. */
export function busyboxImage(
  folder: string,
  name: string,
  { entrypoint }: { readonly entrypoint?: readonly string[] } = {},
): string {
  const work = mkdtempSync(join(folder, 'image-'))
  const run = (file: string, ...args: readonly string[]): string =>
    execFileSync(file, args, { cwd: work, encoding: 'utf8' })
  mkdirSync(join(work, 'bin'))
  copyFileSync('/bin/busybox', join(work, 'bin/busybox'))
  for (const applet of run('/bin/busybox', '--list').trim().split('\n'))
    if (applet !== 'busybox') symlinkSync('busybox', join(work, 'bin', applet))
  run('tar', '-cf', 'layer.tar', 'bin')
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
