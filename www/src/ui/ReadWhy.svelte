<script lang="ts">
/** A link to the passage of the manual that explains a rule. */
let { href }: { href: string } = $props();
</script>

<a {href} target="_blank" rel="noopener">Read why in the manual.</a>
