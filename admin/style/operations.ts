/** Styles of the pages for operators: alarms, findings and the disk. */
export const OPERATIONS = `
.alarms { padding: .8rem 1rem; border-radius: var(--radius); background: var(--wait-ground); }
.alarms h2 { font-size: 1rem; margin: 0 0 .3rem; }
.alarms ul { margin: 0; padding-left: 1.1rem; }
.alarms li { overflow-wrap: anywhere; }
.alarms a { color: var(--wait); }
p.alarms { margin-bottom: 1.75rem; }
.findings { list-style: none; margin: 1.25rem 0 0; padding: 0; }
.findings li { display: grid; grid-template-columns: 6rem 7.5rem 1fr; padding: .6rem 0; border-top: 1px solid var(--line); overflow-wrap: anywhere; }
.findings strong { font-weight: 500; }
.findings .note { margin: .15rem 0 0; }
@media (max-width: 40rem) { .findings li { grid-template-columns: 6rem 1fr; } .findings div { grid-column: 1 / -1; } }
.figures h2 a { color: inherit; }
.disk { margin-bottom: 1.5rem; }
.disk meter { width: 100%; height: 1.2rem; margin: .2rem 0; }
.number meter { margin: 0 0 0 .4rem; }
.sentence { font-weight: 400; }
td details > small { display: block; max-width: 26rem; margin: .2rem 0 0; overflow-wrap: anywhere; }
`
