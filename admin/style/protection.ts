/** Styles of the overview of protection, and of warnings about malware. */
export const PROTECTION = `
section.danger { margin: 0 0 1.5rem; border: 2px solid var(--bad); border-radius: var(--radius); background: var(--bad-ground); overflow: hidden; }
section.danger h2 { margin: 0; padding: .45rem 1rem; font-size: 1rem; background: var(--bad); color: var(--card); }
section.danger h2::before, .malware strong::before { content: '\\2716\\00A0' / ''; }
section.danger ul { list-style: none; margin: 0; padding: 0 1rem; }
section.danger li, .malware { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .5rem 1rem; }
section.danger li { padding: .65rem 0; overflow-wrap: anywhere; }
section.danger li + li { border-top: 1px solid color-mix(in srgb, var(--bad) 30%, transparent); }
section.danger li > *, .malware > * { margin: 0; }
section.danger p, .malware > p { flex: 1 1 20rem; }
.way.stop, .way.stop:hover, .stopping form.fields[method=post] > button { color: var(--card); background: var(--bad); border-color: var(--bad); }
.way.stop:hover { filter: brightness(1.12); }

.severities .heading { margin-bottom: .6rem; }
.severities .heading > * { margin: 0; }
.severities section.figures.stats { grid-template-columns: repeat(auto-fit, minmax(min(46%, 9rem), 1fr)); gap: .6rem; }
.severities .stats > div { position: relative; padding: .7rem .85rem; }
.severities .stats a::after { content: ''; position: absolute; inset: 0; }

.guards { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 22rem), 1fr)); align-items: start; gap: .5rem .9rem; overflow-wrap: anywhere; }
.guards > details { margin: 0; }
.guards > details > summary .state { float: right; margin-top: .1rem; }
.guards > details > summary small { margin-left: .4rem; color: var(--wait); }
.guards p, .guards .note { margin-bottom: .4rem; }
.guards ul { margin: 0; padding-left: 1.1rem; }
.guards details details { border: 0; margin: 0; background: none; }
.guards details details > summary { min-height: 1.5rem; padding: .15rem 0; color: var(--soft); }
.guards details details > :not(summary) { margin: .3rem 0; }
.guards details details, .guards .state, .uncovered { font-size: .875rem; }
.uncovered { margin: .4rem 0; padding: .45rem .75rem; border-radius: var(--radius); background: var(--wait-ground); }
.uncovered h3 { margin: 0; font-size: .8125rem; }
.uncovered a { display: block; min-height: 1.5rem; color: var(--wait); }
`
