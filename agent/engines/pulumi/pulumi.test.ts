import test from 'ava'
import { playStory } from './story.test.kit.ts'

test(
  'pulumi, as recorded: makes, tells losses, fails in its words, and names what a kill left open',
  playStory,
)
