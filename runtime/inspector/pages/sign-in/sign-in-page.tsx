import { useState } from 'preact/hooks'
import { Problem } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { goToProvider, refusedSignIn, signIn } from '../../data/session.ts'
import { Heading, ProblemNotice } from '../../parts/panel.tsx'

export function SignInPage() {
  const [problem, setProblem] = useState<Problem | undefined>(refusedSignIn.get())
  const signInOptions = useResource<{ readonly provider?: { readonly name: string } }>('/sign-in', {
    hasOwnPointInTime: true,
  })
  const provider = signInOptions.data?.provider
  const leave = async (): Promise<void> => {
    try {
      await goToProvider()
    } catch (thrown) {
      setProblem(thrown instanceof Problem ? thrown : undefined)
    }
  }
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const key = new FormData(event.currentTarget as HTMLFormElement).get('key')
    try {
      await signIn(String(key).trim())
    } catch (thrown) {
      setProblem(thrown instanceof Problem ? thrown : undefined)
    }
  }
  return (
    <main id="main" class="sign-in">
      <Heading title="Sign in" />
      {provider !== undefined && (
        <p>
          <button type="button" class="main" onClick={leave}>
            Sign in with {provider.name}
          </button>
        </p>
      )}
      <form onSubmit={submit}>
        <label>
          API key
          <input name="key" type="password" autocomplete="current-password" required />
        </label>
        {problem !== undefined && <ProblemNotice problem={problem} />}
        <button type="submit" class={provider === undefined ? 'main' : undefined}>
          Sign in
        </button>
      </form>
      <p class="quiet">
        Or run <code>konor ui</code> on a machine that has an API key. It prints a sign-in link.
      </p>
    </main>
  )
}
