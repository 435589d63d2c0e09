import { jsonIn } from '../engine.ts'

/** One task on one host. */
export interface TaskSeen {
  /** `web1: Install nginx` */
  readonly address: string
  /** Tells it from another task of the same name. */
  readonly id: string
}

/** A line of the callback below. */
export type Said =
  | ({ readonly is: 'begun' | 'ok' | 'skipped' } & TaskSeen)
  | ({
      /** `unchecked`: check mode has left it out, and the apply will run it. */
      readonly is: 'changed' | 'unchecked'
      readonly loss: 'replace' | 'destroy' | null
      readonly why: string | null
    } & TaskSeen)
  /** A task's own words: a diff, or the message of `debug`. */
  | { readonly is: 'words'; readonly text: string }
  | ({
      readonly is: 'failed'
      readonly summary: string
      readonly detail?: string
      /** `FILE:LINE` */
      readonly at?: string
    } & Partial<TaskSeen>)
  | { readonly is: 'ended' }

export function saidIn(line: string): Said | undefined {
  return line.startsWith('{"is":') ? (jsonIn(line) as Said | undefined) : undefined
}

/**
 * The callback plugin through which Ansible reports: ansible-core has no output for programs. It is a text here, so
 * that the single file has it. Ansible gives it the results of a task with `no_log` already emptied.
 *
 * It appends the address of each loss to the file `KONOR_LOSSES`. After a run without a failure it writes the outputs
 * to the file `KONOR_RESULT`, with `KONOR_ORDER`; those never go through its standard output.
 */
export const CALLBACK = String.raw`
import functools, json, os, re, sys
from ansible.executor.stats import AggregateStats
from ansible.parsing.ajson import AnsibleJSONEncoder
from ansible.plugins.callback import CallbackBase

COMMANDS = ('command', 'shell', 'raw', 'script')
HARMLESS = ('assert', 'debug', 'fail', 'gather_facts', 'set_fact', 'set_stats', 'setup', 'slurp', 'stat')
HIDDEN = 'the task has no_log, so its words are hidden'


def guarded(method):
    """Ansible only warns of a callback that throws, and the plan would lack a change."""
    @functools.wraps(method)
    def call(self, *args, **named):
        try:
            method(self, *args, **named)
        except Exception as error:
            self.fail('a result could not be read: %s in %s' % (type(error).__name__, method.__name__))
    return call


def module_of(task):
    return task.action.split('.')[-1]


def seen(host, task):
    return dict(address='%s: %s' % (host.get_name(), task.get_name()), id=host.get_name() + task._uuid)


def parts_of(result):
    """The result of each turn of a loop, or the one result."""
    turns = result._result.get('results')
    is_loop = (result._task.loop or result._task.loop_with) and isinstance(turns, list)
    return [turn for turn in turns if isinstance(turn, dict)] if is_loop else [result._result]


def is_unchecked(task, part, is_skipped):
    if not task.check_mode or not (is_skipped or part.get('skipped')):
        return False
    if 'censored' in part:
        return not task.when or module_of(task) in COMMANDS
    if 'skip_reason' in part:
        return 'ansible_check_mode' in str(task.when)
    return module_of(task) == 'raw' or bool(re.search('check.mode', str(part.get('msg')), re.I))


def loss_of(task, parts):
    tagged = [loss for loss in ('destroy', 'replace') if 'konor_' + loss in task.tags]
    given = [part.get('invocation', {}).get('module_args', {}) for part in parts if part.get('changed')]
    is_removal = any(args.get('state') == 'absent' for args in given + [task.args])
    return tagged[0] if tagged else 'destroy' if is_removal else None


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = 'stdout'
    CALLBACK_NAME = 'konor'

    def __init__(self):
        super().__init__()
        self.has_failed = False
        self.play = None
        self.plain = AggregateStats()

    def say(self, what, **fields):
        sys.stdout.write(json.dumps({'is': what, **fields}, separators=(',', ':'), default=str) + '\n')
        sys.stdout.flush()

    def fail(self, summary, **fields):
        self.has_failed = True
        self.say('failed', summary=summary, **fields)

    def trouble(self, result):
        parts = [part for part in parts_of(result) if part.get('failed') or part.get('unreachable')]
        part = (parts or [result._result])[0]
        summary = HIDDEN if 'censored' in part else str(part.get('msg') or 'it has failed')
        detail = part.get('stderr') or part.get('module_stderr') or part.get('stdout') or ''
        return dict(seen(result._host, result._task), summary=summary, detail=str(detail), at=result._task.get_path())

    def ended(self, result, is_skipped):
        task, parts = result._task, parts_of(result)
        about = seen(result._host, task)
        is_changed = result._result.get('changed')
        is_left_out = any(is_unchecked(task, part, is_skipped) for part in parts)
        if not is_changed and (not is_left_out or module_of(task) in HARMLESS):
            return self.say('skipped' if is_skipped else 'ok', **about)
        loss = loss_of(task, parts)
        self.say('changed' if is_changed else 'unchecked', loss=loss, why=task.vars.get('konor_why'), **about)
        if loss:
            with open(os.environ['KONOR_LOSSES'], 'a', encoding='utf-8') as losses:
                losses.write(' '.join(about['address'].split()) + '\n')

    @guarded
    def v2_playbook_on_play_start(self, play):
        self.play = play.get_name()

    @guarded
    def v2_playbook_on_no_hosts_matched(self):
        self.fail('no hosts matched the play "%s"' % self.play)

    @guarded
    def v2_runner_on_start(self, host, task):
        if module_of(task) not in HARMLESS:
            self.say('begun', **seen(host, task))

    @guarded
    def v2_runner_on_ok(self, result):
        self.ended(result, False)
        for part in parts_of(result):
            if 'censored' in part or part.get('skipped'):
                continue
            if part.get('diff') and result._task.diff:
                self.say('words', text=self._get_diff(part['diff']))
            if module_of(result._task) == 'debug' and part.get('msg'):
                self.say('words', text=str(part['msg']))
            stats = part.get('ansible_stats')
            if stats and not stats.get('per_host'):
                note = self.plain.update_custom_stats if stats.get('aggregate') else self.plain.set_custom_stats
                for name, value in stats['data'].items():
                    note(name, value)

    @guarded
    def v2_runner_on_skipped(self, result):
        self.ended(result, True)

    @guarded
    def v2_runner_on_failed(self, result, ignore_errors=False):
        # A rescue may follow, so only the sums at the end tell whether the run has failed.
        if ignore_errors:
            self.ended(result, False)
        else:
            self.say('failed', **self.trouble(result))

    @guarded
    def v2_runner_on_unreachable(self, result):
        trouble = self.trouble(result)
        self.fail('the host cannot be reached: ' + trouble.pop('summary'), **trouble)

    @guarded
    def keep(self, stats):
        # An output is plain only if the tasks without no_log account for all of its value.
        plain = self.plain.custom.get('_run', {})
        outputs = {
            name: dict(value=value, isSensitive=name not in plain or plain[name] != value)
            for name, value in stats.custom.get('_run', {}).items()
        }
        target = os.environ['KONOR_RESULT']
        with open(os.open(target + '.new', os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), 'w') as file:
            kept = dict(order=os.environ['KONOR_ORDER'], outputs=outputs)
            file.write(json.dumps(kept, cls=AnsibleJSONEncoder, vault_to_text=True))
            file.flush()
            os.fsync(file.fileno())
        os.replace(target + '.new', target)

    def v2_playbook_on_stats(self, stats):
        if not self.has_failed and not any(stats.failures.values()):
            self.keep(stats)
        self.say('ended')
        # Ansible itself ends with 0 when no host matched, or when it was told to pass over an unreachable one.
        if self.has_failed:
            sys.exit(2)
`
