import { readdirSync, realpathSync } from 'node:fs'
import { basename, isAbsolute, posix, relative, resolve, sep } from 'node:path'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import { isName, NAME_LENGTH_MAX } from '../../../actors/domain/names.ts'
import { OFFER_FILES_MAX, OUTPUTS_MAX } from '../../platform/offers/kind.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { yamlText } from '../../lib/text/yaml-text.ts'
import { oneLine } from '../../monitoring/notifications/chat-body.ts'
import { type DerivedForm, invalidFile } from './derived-form.ts'
import { shrinkToFit } from './form-size.ts'
import { KINDS } from '../../kinds.ts'
import { usageError } from '../arguments.ts'

/** Terraform ignores hidden files. */
const TERRAFORM_FILE = /^[^.].*\.(tf|tofu)(\.json)?$/
const ABOUT_LENGTH_MAX = 1_000

export interface NewOffer {
  readonly document: unknown
  /** The document as YAML, with comments for its author. */
  readonly text: string
}

/** Creates an Offer for the module or chart in `folder`. The offer's path is relative to the current directory. */
export async function initOffer(
  folder: string,
  givenName: string | undefined,
  runners?: string,
): Promise<NewOffer> {
  if (givenName !== undefined && !isName(givenName))
    throw usageError(
      `--name: expected up to ${NAME_LENGTH_MAX} lower-case letters, digits, "-", "." and "_", such as postgres`,
    )
  const [engine, { form: whole, about, notes, sensitiveOutputs = [] }] = await derive(folder)
  const urgentOutputs = sensitiveOutputs.slice(0, OUTPUTS_MAX)
  const form = shrinkToFit(whole)
  // An absolute path in an offer would name a folder on the runner.
  const local = isAbsolute(folder) ? relative(resolve(), realpathSync(folder)) : folder
  const path = posix.join(local.replaceAll(sep, '/'), '.')
  const document = {
    apiVersion: 'konorkestra/v1',
    kind: 'Offer',
    metadata: { name: givenName ?? nameOf(folder) },
    spec: {
      ...(about !== undefined && { about: about.slice(0, ABOUT_LENGTH_MAX).toWellFormed() }),
      engines: [{ [engine]: path, ...(runners !== undefined && { runners }) }],
      ...(urgentOutputs.length > 0 && { urgentOutputs }),
      form,
    },
  }
  const comments = [
    `The folder ${path} is relative to this file.`,
    ...(runners === undefined
      ? ['Before you apply the offer, add "runners: GROUP" to the engine entry.']
      : []),
    'Remove the fields that teams must not set. Their defaults then apply.',
    ...notes,
    'List in urgentOutputs the outputs whose old value stops working at the apply. They skip waves and soaks.',
    ...(sensitiveOutputs.length > OUTPUTS_MAX
      ? [`Only the first ${OUTPUTS_MAX} sensitive outputs are listed.`]
      : []),
    ...(form === whole ? [] : ['The descriptions are left out, because the form is too large with them.']),
  ]
  const text = comments.map(line => `# ${oneLine(line)}\n`).join('') + yamlText(document)
  parseManifests([{ file: `the offer for ${folder}`, text }], KINDS)
  return { document, text }
}

async function derive(folder: string): Promise<readonly [engine: string, DerivedForm]> {
  let names: readonly string[]
  try {
    names = readdirSync(folder, { withFileTypes: true })
      .filter(entry => !entry.isDirectory())
      .map(({ name }) => name)
      .toSorted()
  } catch (cause) {
    throw unreadableFile(`cannot read the folder ${folder}`, cause)
  }
  if (names.length > OFFER_FILES_MAX) throw invalidFile(folder, `expected at most ${OFFER_FILES_MAX} files`)
  if (names.includes('Chart.yaml')) return ['helm', (await import('./chart-form.ts')).chartForm(folder)]
  const files = names.filter(name => TERRAFORM_FILE.test(name))
  if (files.length > 0)
    return ['terraform', await (await import('./terraform-form.ts')).terraformForm(folder, files)]
  throw usageError(
    `${folder} is neither a Terraform module nor a Helm chart: it has no .tf or .tf.json file and no Chart.yaml`,
  )
}

function nameOf(folder: string): string {
  const words = basename(resolve(folder))
    .toLowerCase()
    .replaceAll(/[^a-z0-9._-]+/g, '-')
  return words.slice(0, NAME_LENGTH_MAX).replaceAll(/^[._-]+|[._-]+$/g, '') || 'offer'
}
