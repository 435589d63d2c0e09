// Builds a Spring Boot application with this checkout's starter.

import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import { findProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

export const QUICK_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

export function testWithSpring(...programs: readonly string[]) {
  const missing = ['mvn', 'javac', ...programs].filter(program => findProgram(program) === undefined)
  return missing.length === 0 ? test : testWithout(`The Spring test needs ${missing.join(', ')}.`)
}

function coordinates(name: string): string {
  const [group, artifact, version] = name.split(':')
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>${version ? `<version>${version}</version>` : ''}`
}

/** Compiles `demo.App`, and returns its class path. Each library is `GROUP:ARTIFACT`, with an optional `:VERSION`. */
export async function buildSpringApplication(
  folder: string,
  source: string,
  libraries: readonly string[],
): Promise<string> {
  cpSync('agent/java', join(folder, 'sdk'), { recursive: true, filter: path => basename(path) !== 'target' })
  const starter = readFileSync('agent/java/spring-boot/pom.xml', 'utf8')
  const [own, boot] = [/<version>(.*?)</, /<spring-boot.version>(.*?)</].map(one => one.exec(starter)?.[1])
  mkdirSync(join(folder, 'app/src/main/java/demo'), { recursive: true })
  writeFileSync(join(folder, 'app/src/main/java/demo/App.java'), source)
  const writePom = (file: string, body: string): void =>
    writeFileSync(join(folder, file), `<project><modelVersion>4.0.0</modelVersion>${body}</project>`)
  const modules = '<modules><module>sdk</module><module>app</module></modules>'
  writePom('pom.xml', `${coordinates('demo:all:1')}<packaging>pom</packaging>${modules}`)
  const dependencies = [...libraries, `io.konorkestra:konorkestra-spring-boot-starter:${own}`].map(
    one => `<dependency>${coordinates(one)}</dependency>`,
  )
  const parent = coordinates(`org.springframework.boot:spring-boot-starter-parent:${boot}`)
  const properties = '<properties><java.version>25</java.version></properties>'
  writePom(
    'app/pom.xml',
    `<parent>${parent}<relativePath/></parent>${coordinates('demo:app:1')}${properties}<dependencies>${dependencies.join('')}</dependencies>`,
  )
  const maven = '-B -q -pl app -am -Dmdep.outputFile=libraries compile dependency:build-classpath'
  const env = { ...process.env, MAVEN_OPTS: [process.env['MAVEN_OPTS'] ?? '', ...QUICK_JVM].join(' ') }
  await promisify(execFile)('mvn', maven.split(' '), { cwd: folder, env })
  const classes = ['app', 'sdk/core', 'sdk/spring-boot'].map(part => join(folder, part, 'target/classes'))
  const jars = readFileSync(join(folder, 'app/libraries'), 'utf8').split(':')
  return [...new Set([...classes, ...jars])].join(':')
}

/** Returns the code blocks of one section in a guide for developers. */
export function blocksOfGuide(page: string, heading: string, language: string): string {
  const sections = readFileSync(`docs/guides/develop/${page}`, 'utf8').split(/^#+ /m)
  const blocks = sections.find(one => one.startsWith(heading))?.matchAll(/```(\w+)\n(.*?)```/gs) ?? []
  return [...blocks].flatMap(([, kind, text]) => (kind === language ? text : [])).join('')
}
