export { Compute, GoogleAuth } from 'google-auth-library';
