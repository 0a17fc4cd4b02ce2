# Rails' Active Record: a migration there and back, models, and the schema as it dumps it. What
# PostgreSQL 15 says is in rails.out.
require "logger"
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", host: "127.0.0.1", port: ARGV[0], username: "postgres",
                                        database: "postgres", schema_search_path: "rails")
ActiveRecord::Migration.verbose = false
db = ActiveRecord::Base.connection
db.create_schema "rails"

class Shop < ActiveRecord::Migration[6.1]
  def change
    create_table :owners, comment: "who has pets" do |t|
      t.string :name, null: false, limit: 20, index: { unique: true }
      t.jsonb :likes, default: {}
      t.text :tags, array: true, default: []
      t.integer :lock_version, default: 0
      t.timestamps
    end
    create_table :pets, id: :uuid do |t|
      t.references :owner, foreign_key: { on_delete: :cascade }
      t.decimal :weight, precision: 6, scale: 2, comment: "in kg"
      t.boolean :tame, default: true
      t.date :born
      t.binary :photo
      t.interval :nap
      t.check_constraint "weight > 0", name: "heavy"
    end
    add_index :pets, [:born, :weight], order: { born: :desc }, where: "tame"
    up_only { add_index :owners, "lower(name)", name: "owners_lower" }
    rename_column :pets, :photo, :picture
    change_column_default :pets, :tame, from: true, to: false
    change_column_null :pets, :tame, false
  end
end

class Owner < ActiveRecord::Base
  has_many :pets
end

class Pet < ActiveRecord::Base
  belongs_to :owner
  attribute :nap, :interval
end

ActiveRecord::SchemaMigration.create_table
ActiveRecord::InternalMetadata.create_table
migrations = [Shop.new("Shop", 1)]
ActiveRecord::Migrator.new(:up, migrations, ActiveRecord::SchemaMigration).migrate
puts ActiveRecord::SchemaDumper.dump(db, StringIO.new).string.lines.grep_v(/^\s*(#|$|enable_extension)/)

ann = Owner.create!(name: "Ann", likes: { "tea" => 1 }, tags: ["a", "b c"])
ann.pets.create!([{ weight: 2.5, nap: 90.minutes, picture: "\0\1" }, { weight: 4 }])
Owner.transaction do
  ann.lock!.update!(name: "Anna")
  Owner.transaction(requires_new: true) { Owner.create!(name: "Anna") }
rescue ActiveRecord::RecordNotUnique => e
  p e.class
end
Owner.upsert_all([{ name: "Anna", tags: ["z"], created_at: Time.now, updated_at: Time.now }], unique_by: :name)
p Owner.joins(:pets).group(:name).sum(:weight), Owner.where("likes @> ?", '{"tea": 1}').pluck(:tags, :lock_version)
p Pet.order(:weight).pluck(:nap, :picture), Owner.eager_load(:pets).order("pets.weight").limit(1).map(&:name)
p db.pk_and_sequence_for("owners").map(&:to_s), db.reset_pk_sequence!("owners"), db.views, db.encoding
ActiveRecord::Migrator.new(:down, migrations, ActiveRecord::SchemaMigration).migrate
p db.tables.sort
db.drop_schema "rails"
