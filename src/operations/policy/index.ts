export {
  DATA_POLICIES,
  type DataPolicy,
  IDLE_PARTITION,
  OVERRIDE_ANNOTATION,
  type PolicyStatus,
} from '../base/data-policy.ts';
export { DataPolicies, type DataPoliciesOptions } from './controller.ts';
export { Guard, type GuardedWrite } from './guard.ts';
export { refusalReason } from './refusal.ts';
export { answerMutatingReview, answerReview, type Review } from './review.ts';
