/** Styles of the overview of protection. */
export const PROTECTION = `
.guards { list-style: none; margin: 0; padding: 0; }
.guards > li { display: grid; grid-template-columns: 11rem 1fr 1fr; gap: .3rem 1.5rem; padding: .8rem 0; border-top: 1px solid var(--line); overflow-wrap: anywhere; }
.guards h2 { margin: 0; font-size: 1rem; }
.guards summary { min-height: 1.5rem; }
.guards p, .guards .note { margin: 0 0 .15rem; }
.guards ul { margin: 0; padding-left: 1.1rem; }
.guards details { border: 0; margin: 0; background: none; }
.guards details > summary { padding: .15rem 0; color: var(--soft); font-weight: 400; }
.guards details, .guards .state, .guards .note, .uncovered { font-size: .875rem; }
.uncovered { padding: .45rem .75rem; border-radius: var(--radius); background: var(--wait-ground); }
.uncovered h3 { margin: 0; font-size: .8125rem; }
.uncovered a { display: block; min-height: 1.5rem; color: var(--wait); }
@media (max-width: 50rem) { .guards > li { grid-template-columns: 1fr; } }
`
