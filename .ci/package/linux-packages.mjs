// Builds the Debian and RPM packages. They create the users, but start only services that were already running,
// because an agent needs a token.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageVersions } from './package-versions.mjs'
import { ARCH, put, run, runAsync } from './tools.mjs'

/**
 * Returns a maintainer script for both package formats: the functions in `maintainer-scripts.sh`, followed by `calls`.
 */
function scriptOf({ services, home = '' }, ...calls) {
  const functions = readFileSync(new URL('maintainer-scripts.sh', import.meta.url), 'utf8')
  return [`root='' services='${services.join(' ')}' home='${home}'`, functions, ...calls].join('\n')
}

export async function writeDeb(build, tree) {
  const { name, summary, replaces } = tree
  const root = join(build.work, `${name}.deb`)
  run('cp', ['-a', tree.root, root])
  const fields = {
    Package: name,
    Version: packageVersions(build.version).deb,
    Architecture: ARCH,
    Maintainer: 'The authors of Konorkestra',
    'Installed-Size': Number.parseInt(run('du', ['-sk', root]), 10),
    Depends: 'passwd, procps',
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
  const script = (file, when, lines) =>
    put(join(root, 'DEBIAN', file), `#!/bin/sh\nset -e\n[ "$1" = ${when} ] || exit 0\n${lines}\n`, 0o755)
  script('postinst', 'configure', scriptOf(tree, 'after_install', 'resume_services "$2"'))
  script('prerm', 'remove', scriptOf(tree, 'before_removal'))
  script('postrm', 'remove', scriptOf(tree, 'after_removal'))
  const file = join(build.out, `${name}_${build.release}_${ARCH}.deb`)
  await runAsync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, file])
}

export async function writeRpm(build, tree) {
  const { name, summary, replaces, root, folder, services } = tree
  const top = join(build.work, `${name}.rpm`)
  // RPM removes a replaced package after the new package's `%post` and before its `%posttrans`.
  const script = call => scriptOf(tree, call).replaceAll('%', '%%')
  const files = [
    ...readdirSync(join(root, 'usr/bin')).map(program => `/usr/bin/${program}`),
    ...services.map(service => `/usr/lib/systemd/system/${service}.service`),
    `/usr/share/doc/${name}`,
    folder,
  ]
  put(
    join(top, 'spec'),
    `Name: ${name}
Version: ${packageVersions(build.version).rpm}
Release: 1
Summary: ${summary}
License: MIT
AutoReqProv: no
Requires: /usr/sbin/useradd, /usr/bin/kill
${replaces === undefined ? '' : `Conflicts: ${replaces}\nSuggests: git`}
%description
${summary}.
%install
cp -a '${root}/.' '%{buildroot}'
%post
${script('after_install')}
%preun
[ "$1" = 0 ] || exit 0
${script('before_removal')}
%postun
${script('after_removal')}
%posttrans
${script('resume_services "${1#1}"')}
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
    // The default would strip the single executable and break its embedded script.
    __os_install_post: '%{nil}',
  }
  const defines = Object.entries(macros).flatMap(([key, value]) => ['--define', `${key} ${value}`])
  await runAsync('rpmbuild', ['-bb', '--quiet', ...defines, join(top, 'spec')])
}
