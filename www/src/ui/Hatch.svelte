<script lang="ts">
/**
 * The SVG pattern that marks data of another cluster or server, in the log strip and on the stage.
 */

let { id }: { id: string } = $props();
</script>

<pattern {id} width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
  <rect width="2.4" height="7" />
</pattern>

<style>
rect {
  fill: color-mix(in srgb, var(--snapshot) 45%, transparent);
}
</style>
