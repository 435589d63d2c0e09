apiVersion: konorkestra/v1
kind: Schema
metadata: { path: /shop/schema }
spec:
  schema:
    type: object
    required: [limit, checkout, payments, database, db-password]
    additionalProperties: false # rejects a misspelled key
    properties:
      limit: { type: integer, minimum: 1 }
      checkout: { type: boolean }
      payments: { type: string, format: hostname }
      database: { type: string, format: hostname }
      db-password: { type: string, minLength: 16, x-confman-encrypted: true }
