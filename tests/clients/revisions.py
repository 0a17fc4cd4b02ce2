"""revisions.py PORT: Alembic, SQLAlchemy's migrations, takes a small application forth and back, and compares it with its model."""
import sys

import sqlalchemy as sa
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from alembic.operations import Operations


def first_up(op):
    op.create_table('author', sa.Column('id', sa.Integer, primary_key=True), sa.Column('name', sa.String(20)))
    op.create_table('book', sa.Column('id', sa.Integer, primary_key=True), sa.Column('pages', sa.Text))
    op.execute("INSERT INTO author (name) VALUES ('Ada'); INSERT INTO book (pages) VALUES ('120')")


def first_down(op):
    op.drop_table('book')
    op.drop_table('author')


def second_up(op):
    op.add_column('book', sa.Column('author_id', sa.Integer, nullable=False, server_default='1'))
    op.create_foreign_key('book_author', 'book', 'author', ['author_id'], ['id'], ondelete='CASCADE')
    op.create_index('book_by_author', 'book', ['author_id'])
    op.alter_column('book', 'pages', type_=sa.Integer, postgresql_using='pages::int')
    op.alter_column('author', 'name', new_column_name='full_name', nullable=False)
    op.create_unique_constraint('author_once', 'author', ['full_name'])


def second_down(op):
    op.drop_constraint('author_once', 'author')
    op.alter_column('author', 'full_name', new_column_name='name', nullable=True)
    op.alter_column('book', 'pages', type_=sa.Text)
    op.drop_index('book_by_author')
    op.drop_constraint('book_author', 'book')
    op.drop_column('book', 'author_id')


model = sa.MetaData()
sa.Table('author', model, sa.Column('id', sa.Integer, primary_key=True), sa.Column('full_name', sa.String(20), nullable=False),
         sa.UniqueConstraint('full_name', name='author_once'))
sa.Table('book', model, sa.Column('id', sa.Integer, primary_key=True), sa.Column('pages', sa.Integer),
         sa.Column('author_id', sa.ForeignKey('author.id', name='book_author', ondelete='CASCADE'), nullable=False),
         sa.Index('book_by_author', 'author_id'))

engine = sa.create_engine(f'postgresql+psycopg2://postgres@127.0.0.1:{sys.argv[1]}/postgres')
options = {'compare_type': True, 'include_name': lambda name, kind, _: kind != 'table' or name in model.tables}
for step in first_up, second_up, second_down, first_down:
    with engine.begin() as c:
        step(Operations(MigrationContext.configure(c)))
    with engine.begin() as c:
        differences = compare_metadata(MigrationContext.configure(c, opts=options), model)
        print(step.__name__, len(differences), c.execute(sa.text('TABLE book')).all() if sa.inspect(c).has_table('book') else None)
