/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 11\nrelease = "0.12.0"';
