using Npgsql;

namespace Orleans.Doozer.Benchmarks.Views;

/// <summary>The same rows in tables with indexes, which Npgsql uses without grains.</summary>
internal sealed class PostgresOrders(NpgsqlDataSource database) : IOrderStore
{
    public string Name => "Postgres";

    public Task CreateAsync() => ExecuteAsync(
        "create table orders (id bigint primary key, customer text not null, status int not null); "
        + "create index on orders (customer); create table accounts (id bigint primary key, email text not null unique)");

    public async Task FillAsync(int first, int count)
    {
        await ExecuteAsync(
            $"insert into orders select n, 'customer-' || n / {IOrderStore.OrdersPerCustomer}, 0 from generate_series($1, $2) n",
            first, first + count - 1);
        await ExecuteAsync("analyze");
    }

    public async Task<int> CountOrdersAsync(int customer)
    {
        await using var command = Create(
            "select id, customer, status from orders where customer = $1",
            [IOrderStore.CustomerOf(customer * IOrderStore.OrdersPerCustomer)]);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<OrderRow>();
        while (await reader.ReadAsync())
        {
            rows.Add(new(reader.GetInt64(0), reader.GetString(1), reader.GetInt32(2)));
        }

        return rows.Count;
    }

    public Task UpdateAsync(int order, int status) => ExecuteAsync("update orders set status = $2 where id = $1", order, status);

    public Task SaveAccountAsync(long account, string email) => ExecuteAsync(
        "insert into accounts values ($1, $2) on conflict (id) do update set email = excluded.email", account, email);

    private async Task ExecuteAsync(string sql, params object[] values)
    {
        await using var command = Create(sql, values);
        await command.ExecuteNonQueryAsync();
    }

    private NpgsqlCommand Create(string sql, object[] values)
    {
        var command = database.CreateCommand(sql);
        command.Parameters.AddRange(Array.ConvertAll(values, value => new NpgsqlParameter { Value = value }));
        return command;
    }
}
