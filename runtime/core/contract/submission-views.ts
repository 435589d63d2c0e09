import { array, type Infer, object, oneOf, text } from '../manifest/json-schema.ts'

const stoppedValues = object(
  {
    cause: oneOf('rejected', 'undone', 'aborted', 'cancelled', 'failed'),
    keys: array(text()),
    groups: array(text('a group that lacks the values')),
    text: text('an explanation with the way to continue. The wording may change'),
  },
  {
    path: text("absent for a change of layers, a job's own failure, and a path that the caller may not read"),
    job: text('the job that introduced the values'),
    message: text("that job's message"),
    command: text('the command that delivers the values. DIR stands for the directory of the manifests'),
  },
)
export interface StoppedValues extends Infer<typeof stoppedValues> {}

export const submissionSchema = object({
  job: text(),
  state: oneOf('committed', 'pending', 'stopped'),
  waitsFor: array(text('an open job that still delivers submitted values')),
  stopped: array(stoppedValues),
  lagging: {
    ...array(object({ group: text(), text: text() })),
    description:
      'once the state is `committed`, the groups in which online nodes lack the committed revision',
  },
  kept: {
    ...array(object({ path: text(), keys: array(text()), text: text() })),
    description: 'the committed edits that replace submitted values',
  },
})
/** Whether every group has committed everything that a job submitted, including the values that it only repeated. */
export interface SubmissionView extends Infer<typeof submissionSchema> {}
