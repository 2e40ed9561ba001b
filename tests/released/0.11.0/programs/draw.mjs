import { Cluster } from 'flotilla-sim';

const cluster = await Cluster.create({ servers: 3, seed: 7 });
const add = (tag = 'p', parent = document.body) => parent.appendChild(document.createElement(tag));

const write = add('button');
write.textContent = 'Write';
// Unlike `command`, `act` returns at once, so the write is replicated while we watch.
write.onclick = () => cluster.act({ do: 'redis', client: 1, command: 'INCR visits' });

const row = add('main');
const columns = cluster.servers.map(({ id }, index) => {
  const column = add('section', row);
  const button = add('button', column);
  button.onclick = () => {
    if (cluster.servers[index]?.role === 'down') cluster.restart(id);
    else cluster.crash(id);
  };
  return { button, log: add('ol', column), cache: add('p', column), inbox: add('div', column) };
});

function draw() {
  const { servers, messages, time } = cluster;
  for (const { id, role, term } of servers) {
    const column = columns[id - 1];
    if (!column) continue;
    column.button.textContent = `n${id}\n${role}\nterm ${term}`;
    column.button.className = role;

    column.log.replaceChildren();
    for (const { index, isCommitted } of cluster.log(id).slice(-5)) {
      const entry = add('li', column.log);
      entry.textContent = index.toString();
      entry.className = isCommitted ? 'committed' : '';
    }

    const values = cluster.cache(id).map(({ key, value }) => `${key} = ${value}`);
    column.cache.textContent = values.join(', ') || 'no keys';

    column.inbox.replaceChildren();
    for (const { from, to, label, sentAt, arrivesAt } of messages) {
      if (to !== `n${id}`) continue;
      const message = add('label', column.inbox);
      message.textContent = `${from}: ${label}`;
      add('progress', message).setAttribute('value', `${(time - sentAt) / (arrivesAt - sentAt)}`);
    }
  }
}

// Run at a fiftieth of real time, so that messages are slow enough to watch. Elections run faster.
setInterval(() => {
  cluster.advance(cluster.leader ? 1 : 5);
  draw();
}, 50);
