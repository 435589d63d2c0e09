// Debian and RPM packages of a tree. They make the users and start nothing: an agent needs a token, a central its addresses.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { ARCH, put, run, runBeside } from './tools.mjs'

/** What the official Node is built against. */
const GLIBC = '2.28'

/** A build between releases sorts before the release that it leads to. */
function packageVersion({ version }) {
  return version.replace('+', '~')
}

/** The lines of shell that both kinds of package run. An upgrade restarts what runs, which loads its parts late. */
function scriptsOf({ services, home }) {
  const systemctl = words => `if [ -d /run/systemd/system ]; then systemctl ${words} || true; fi`
  const units = services.map(name => `${name}.service`).join(' ')
  const user = name =>
    `getent passwd ${name} >/dev/null || useradd --system --user-group --home-dir /var/lib/${name} --shell /usr/sbin/nologin ${name}`
  return {
    installed: [...services.map(user), systemctl('daemon-reload'), systemctl(`try-restart ${units}`)].join(
      '\n',
    ),
    removing: [
      systemctl(`disable --now ${units}`),
      // Runs as root leave compiled code there.
      ...(home === undefined ? [] : [`rm -f ${home}/build/bundle/*.cache`]),
    ].join('\n'),
    removed: systemctl('daemon-reload'),
  }
}

export async function writeDeb(build, tree) {
  const { name, summary, replaces } = tree
  const root = join(build.work, `${name}.deb`)
  run('cp', ['-a', tree.root, root])
  const fields = {
    Package: name,
    Version: packageVersion(build),
    Architecture: ARCH,
    Maintainer: 'The authors of Konorkestra',
    'Installed-Size': Number.parseInt(run('du', ['-sk', root]), 10),
    Depends: `libc6 (>= ${GLIBC}), libstdc++6, passwd, procps`,
    ...(replaces === undefined
      ? {}
      : { Suggests: 'git', Provides: replaces, Conflicts: replaces, Replaces: replaces }),
    Section: 'admin',
    Priority: 'optional',
    Description: summary,
  }
  put(
    join(root, 'DEBIAN/control'),
    Object.entries(fields)
      .map(([key, value]) => `${key}: ${value}\n`)
      .join(''),
  )
  const { installed, removing, removed } = scriptsOf(tree)
  const script = (file, when, lines) =>
    put(join(root, 'DEBIAN', file), `#!/bin/sh\nset -e\n[ "$1" = ${when} ] || exit 0\n${lines}\n`, 0o755)
  script('postinst', 'configure', installed)
  script('prerm', 'remove', removing)
  script('postrm', 'remove', removed)
  const file = join(build.out, `${name}_${build.release}_${ARCH}.deb`)
  await runBeside('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, file])
}

export async function writeRpm(build, tree) {
  const { name, summary, replaces, root, home, services } = tree
  const top = join(build.work, `${name}.rpm`)
  const { installed, removing, removed } = scriptsOf(tree)
  const files = [
    ...readdirSync(join(root, 'usr/bin')).map(program => `/usr/bin/${program}`),
    ...services.map(service => `/usr/lib/systemd/system/${service}.service`),
    `/usr/share/doc/${name}`,
    ...(home === undefined ? [] : [home]),
  ]
  put(
    join(top, 'spec'),
    `Name: ${name}
Version: ${packageVersion(build)}
Release: 1
Summary: ${summary}
License: MIT
AutoReqProv: no
Requires: glibc >= ${GLIBC}, libstdc++, /usr/sbin/useradd, /usr/bin/kill
${replaces === undefined ? '' : `Conflicts: ${replaces}\nSuggests: git`}
%description
${summary}.
%install
cp -a '${root}/.' '%{buildroot}'
%post
${installed}
%preun
[ "$1" = 0 ] || exit 0
${removing}
%postun
${removed}
%files
%defattr(-,root,root,-)
${files.join('\n')}
`,
  )
  const macros = {
    _topdir: top,
    _rpmdir: build.out,
    _rpmfilename: `${name}-${build.release}.%%{ARCH}.rpm`,
    _binary_payload: 'w6.gzdio',
    _build_id_links: 'none',
    _buildhost: 'konorkestra',
    // It would strip the single file, and break the script inside.
    __os_install_post: '%{nil}',
  }
  const defines = Object.entries(macros).flatMap(([key, value]) => ['--define', `${key} ${value}`])
  await runBeside('rpmbuild', ['-bb', '--quiet', ...defines, join(top, 'spec')])
}
