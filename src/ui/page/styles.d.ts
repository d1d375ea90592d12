/** Importing a style sheet adds it to page.css. */
declare module '*.css';
