<script lang="ts">
/** The buttons in a client's card that choose the server of its connection. */
import { getPage } from '../../state/context';

let { client }: { client: number } = $props();
const { session } = getPage();
const id = $props.id();

const prompt = $derived(session.shown.connections?.prompts.find((own) => own.client === client));
/** The chosen server, or undefined for the leader. A first command goes to the leader too. */
const chosen = $derived(prompt?.seeksLeader ? undefined : (prompt?.chosenServer ?? prompt?.server));

const connect = (node?: number): Promise<boolean> =>
  session.actions.carryOut({ do: 'connect', client, ...(node && { node }) });
</script>

<div class="server">
  <span class="soft small" {id}>Connects to</span>
  <div class="choice" role="group" aria-labelledby={id}>
    <button
      class="leader"
      aria-pressed={chosen === undefined}
      data-tip="It asks Sentinel for the leader, and stays there until its connection closes"
      onclick={() => connect()}
    >
      The leader
    </button>
    {#each session.shown.nodes as node (node.id)}
      <button
        aria-pressed={chosen === node.id}
        disabled={node.status !== 'up'}
        onclick={() => connect(node.id)}
      >
        n{node.id}
      </button>
    {/each}
  </div>
</div>

<style>
.server {
  display: flex;
  flex: none;
  align-items: center;
  gap: 10px;
  margin: 0 20px 4px;
}
span {
  flex: none;
}
.choice {
  flex: 1;
  flex-wrap: wrap;
}
.choice > button {
  flex: auto;
  padding-inline: 8px;
}
</style>
