import { Cluster } from 'flotilla-sim';

const cluster = await Cluster.create({ servers: 3, seed: 7 });
const caption = document.createElement('p');
const buttons = cluster.servers.map(({ id }, index) => {
  const button = document.createElement('button');
  button.style.cssText = `width: 7rem; height: 7rem; margin: 0.25rem; border-radius: 50%;
    background: none; color: inherit; white-space: pre; cursor: pointer`;
  button.onclick = () => {
    if (cluster.servers[index]?.role === 'down') cluster.restart(id);
    else cluster.crash(id);
  };
  return button;
});
document.body.append(...buttons, caption);

function draw() {
  for (const { id, role, term, commitIndex } of cluster.servers) {
    const button = buttons[id - 1];
    if (!button) continue;
    button.textContent = `n${id}\n${role}\nterm ${term}\ncommit ${commitIndex}`;
    button.style.border = role === 'leader' ? '6px solid seagreen' : '2px solid gray';
    if (role === 'down') button.style.border = '2px dashed crimson';
  }
  const majorEvents = cluster.events().filter((event) => event.isMajor);
  caption.textContent = majorEvents.at(-1)?.caption ?? '';
}

// Run at a tenth of real time, so that elections are slow enough to watch.
setInterval(() => {
  cluster.advance(10);
  draw();
}, 100);
