import { render } from 'preact'
import { App } from './app/app.tsx'
import { followLinks } from './app/route.ts'
import { applyTheme } from './app/theme.tsx'
import { resumeSession } from './data/session.ts'
import './styles/tokens.css'
import './styles/base.css'
import './styles/parts.css'
import './styles/controls.css'
import './styles/frame.css'
import './styles/overview.css'
import './styles/orders.css'
import './styles/environments.css'
import './styles/flags.css'
import './styles/findings.css'

applyTheme()
followLinks()
void resumeSession()
const place = document.getElementById('app')
if (place !== null) render(<App />, place)
