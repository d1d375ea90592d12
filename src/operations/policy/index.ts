export { DataPolicies, type DataPoliciesOptions } from './controller.ts';
export { Guard, type GuardedWrite } from './guard.ts';
export { AT_REST, DATA_POLICIES, type DataPolicy, LET_GO_ANNOTATION, type PolicyStatus } from './policy.ts';
export { answerMutatingReview, answerReview, type Review } from './review.ts';
